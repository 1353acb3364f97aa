# Installs petanotify on the hosts of the group "petanotify", which need apt and Ceph's admin key.
# Put the package (as petanotify.deb) and your petanotify.toml beside this file, and any passwords or
# webhook URLs into a folder secrets/.
#
# Without Consul, list two hosts, and make the second one the standby:
#
#     [petanotify]
#     node1
#     node2 standby_for=node1
- name: Set up petanotify
  hosts: petanotify
  become: true
  gather_facts: false
  vars:
    keyring: /etc/ceph/ceph.client.petanotify.keyring
  tasks:
    - name: Copy the package
      ansible.builtin.copy:
        src: petanotify.deb
        dest: /var/cache/petanotify.deb
        mode: "0644"

    - name: Install the package
      ansible.builtin.apt:
        deb: /var/cache/petanotify.deb
        # On PetaSAN, the package would start the timer before the configuration is there.
        policy_rc_d: 101

    # ceph leaves an empty file if it fails, which must not count as a key.
    - name: Create a read-only Ceph key
      ansible.builtin.shell:
        cmd: >-
          umask 077 &&
          ceph auth get-or-create client.petanotify mon 'allow r' mgr 'allow r' -o {{ keyring }}.new &&
          mv {{ keyring }}.new {{ keyring }}
        creates: "{{ keyring }}"

    - name: Copy the secrets
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: /etc/petanotify/
        mode: "0600"
      with_fileglob: secrets/*
      diff: false

    # The file is no template, because the placeholders of webhooks look like Ansible's.
    - name: Test and install the configuration
      ansible.builtin.copy:
        content: |
          {% if standby_for is defined %}
          ha.standby_for = "{{ standby_for }}"
          {% endif %}
          {{ lookup('ansible.builtin.file', 'petanotify.toml') }}
        dest: /etc/petanotify/petanotify.toml
        mode: "0644"
        validate: petanotify --config %s config check --offline

    # The reload passes new webhook files to the service.
    - name: Start the timer
      ansible.builtin.systemd:
        name: petanotify.timer
        enabled: true
        state: started
        daemon_reload: true

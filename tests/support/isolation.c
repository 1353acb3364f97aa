// For LD_PRELOAD: hides this machine's installation of petanotify, Ceph and PetaSAN, its Consul agent
// and its name servers. Unlike a namespace, this works for any user and in any container.
//
// Calls through rustix do not use libc, and still see the machine.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <linux/fcntl.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define REAL(function) ((__typeof__(&function))dlsym(RTLD_NEXT, #function))
#define CONSUL_PORT 8500

static const char *const HIDDEN[] = {
    "/etc/ceph",
    "/etc/cron.d/petanotify",
    "/etc/petanotify",
    "/etc/pve",
    "/etc/systemd/system/ceph.target",
    "/opt/petasan",
    "/run/petanotify",
    "/run/systemd/system",
    "/usr/local/bin/cephadm",
    "/usr/sbin/cephadm",
    "/var/lib/petanotify",
};

// Replaces a hidden path by the empty path, for which every call fails with ENOENT.
static const char *visible(const char *path) {
    for (size_t i = 0; path && i < sizeof HIDDEN / sizeof *HIDDEN; i++) {
        size_t length = strlen(HIDDEN[i]);
        if (strncmp(path, HIDDEN[i], length) == 0 && (path[length] == '/' || !path[length])) {
            return "";
        }
    }
    return path;
}

int open64(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int has_mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE;
    mode_t mode = has_mode ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    return REAL(open64)(visible(path), flags, mode);
}

int statx(int folder, const char *path, int flags, unsigned mask, void *found) {
    return REAL(statx)(folder, visible(path), flags, mask, found);
}

int stat64(const char *path, void *found) { return REAL(stat64)(visible(path), found); }
int lstat64(const char *path, void *found) { return REAL(lstat64)(visible(path), found); }
int mkdir(const char *path, mode_t mode) { return REAL(mkdir)(visible(path), mode); }
void *opendir(const char *path) { return REAL(opendir)(visible(path)); }

// $NAME_SERVER is the address of every name in example.test, or "fails" or "hangs". With "masked",
// it fails too, but the lookup finds no such name. Each lookup is noted on standard error.
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **found) {
    const char *answer = getenv("NAME_SERVER");
    if (answer && host && strstr(host, ".example.test")) {
        static const char note[] = "name server asked\n";
        if (write(STDERR_FILENO, note, strlen(note)) < 0 || strcmp(answer, "fails") == 0) {
            return EAI_AGAIN;
        }
        while (strcmp(answer, "hangs") == 0) {
            pause();
        }
        host = answer;
    }
    struct addrinfo numeric = hints ? *hints : (struct addrinfo){0};
    numeric.ai_flags |= AI_NUMERICHOST;
    int is_local = host && strcmp(host, "localhost") == 0;
    return REAL(getaddrinfo)(is_local ? "127.0.0.1" : host, service, &numeric, found);
}

int res_search(const char *host, int class, int type, unsigned char *answer, int size) {
    (void)host, (void)class, (void)type, (void)answer, (void)size;
    const char *server = getenv("NAME_SERVER");
    h_errno = server && strcmp(server, "masked") == 0 ? TRY_AGAIN : HOST_NOT_FOUND;
    return -1;
}

int connect(int socket, const struct sockaddr *address, socklen_t length) {
    const struct sockaddr_in *inet = (const struct sockaddr_in *)address;
    if (address->sa_family == AF_INET && ntohs(inet->sin_port) == CONSUL_PORT) {
        errno = ECONNREFUSED;
        return -1;
    }
    return REAL(connect)(socket, address, length);
}

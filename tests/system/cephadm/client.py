"""A new real client that writes and reads back, and exits with 0 if that worked.

    client.py rados OPTIONS        such as "--mon-host=… --key=…"
    client.py s3 ADDRESS[:PORT]…   any of these gateways may serve it

It runs in the template's root, because an older librados cannot read the keys of Ceph 20.
A blocked client waits until it is killed.
"""

import base64
import email.utils
import hmac
import http.client
import os
import sys

POOL = "vms"
# Enough to reach each placement group.
OBJECTS = 32

S3_PORT, ACCESS_KEY, SECRET = 7480, "key", "secret"


def use_rados(options):
    import rados

    cluster = rados.Rados()
    cluster.conf_parse_argv(options.split())
    cluster.connect()
    pool = cluster.open_ioctx(POOL)
    content, names = os.urandom(16), [f"object-{number}" for number in range(OBJECTS)]
    for name in names:
        pool.write_full(name, content)
    return all(pool.read(name) == content for name in names)


def request(address, method, path, body=None):
    date = email.utils.formatdate(usegmt=True)
    signature = hmac.digest(SECRET.encode(), f"{method}\n\n\n{date}\n{path}".encode(), "sha1")
    headers = {"Date": date, "Authorization": f"AWS {ACCESS_KEY}:{base64.b64encode(signature).decode()}"}
    host, _, port = address.partition(":")
    connection = http.client.HTTPConnection(host, int(port or S3_PORT))
    connection.request(method, path, body, headers)
    return connection.getresponse().read()


def use_gateway(address):
    content = os.urandom(16)
    try:
        request(address, "PUT", "/bucket/")
        request(address, "PUT", "/bucket/object", content)
        return request(address, "GET", "/bucket/object") == content
    except OSError:
        return False


if __name__ == "__main__":
    kind, *targets = sys.argv[1:]
    has_worked = any(map({"rados": use_rados, "s3": use_gateway}[kind], targets))
    # A good-bye could wait for a daemon that is gone.
    os._exit(0 if has_worked else 1)

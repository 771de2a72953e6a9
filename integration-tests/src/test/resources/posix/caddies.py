# Starts a Caddy on each mount at once, beside the CA Pebble, and prints how many come to serve HTTPS.
# The test defines "mounts", a directory "local", and the programs "caddy", "pebble" and "openssl".
import ctypes, json, os, socket, ssl, subprocess, time, urllib.request

CLONE_NEWNET = 0x40000000
SITE = 'site.example.com'
CADDYFILE = """{
    admin off
    default_bind %s
    acme_ca https://127.0.0.1:14000/dir
    acme_ca_root ca.pem
    storage file_system %s
}
%s {
    respond served
}
"""
processes = []


def start(log, command, **variables):
    with open(log, 'w') as output:
        processes.append(subprocess.Popen(command, stdout=output, stderr=output, env={'HOME': local, **variables}))


def retry(call, deadline):
    """Returns None if the call keeps failing."""
    while True:
        try:
            return call()
        except OSError:
            if time.monotonic() > deadline:
                return None
            time.sleep(0.1)


def start_pebble():
    """Returns the root of the certificates that it issues."""
    subprocess.run([openssl, 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=pebble',
                    '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', 'ca.key', '-out', 'ca.pem'], check=True, capture_output=True)
    with open('pebble.json', 'w') as file:
        json.dump({'pebble': {'listenAddress': '127.0.0.1:14000', 'managementListenAddress': '127.0.0.1:15000',
                              'certificate': 'ca.pem', 'privateKey': 'ca.key', 'httpPort': 80, 'tlsPort': 443}}, file)
    # The namespace has no DNS, so Pebble accepts each challenge unseen.
    start('pebble.log', [pebble, '-config', 'pebble.json'], PEBBLE_VA_ALWAYS_VALID='1', PEBBLE_VA_NOSLEEP='1', PEBBLE_WFE_NONCEREJECT='0')
    trust = ssl.create_default_context(cafile='ca.pem')
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust))
    return retry(lambda: opener.open('https://127.0.0.1:15000/roots/0').read().decode(), time.monotonic() + 60)


def get(address, trust):
    with trust.wrap_socket(socket.create_connection((address, 443), 10), server_hostname=SITE) as connection:
        connection.sendall(f'GET / HTTP/1.0\r\nHost: {SITE}\r\n\r\n'.encode())
        return connection.makefile('rb').read()


def race():
    trust = ssl.create_default_context(cadata=start_pebble())
    addresses = [f'127.0.0.{number + 2}' for number in range(len(mounts))]
    for address, mount in zip(addresses, mounts):
        with open(address, 'w') as file:
            file.write(CADDYFILE % (address, f'{mount}/caddy', SITE))
        start(f'{address}.log', [caddy, 'run', '--adapter', 'caddyfile', '--config', address])
    deadline = time.monotonic() + 60
    failed = [each for each in addresses if not (retry(lambda: get(each, trust), deadline) or b'').endswith(b'served')]
    print(len(addresses) - len(failed), 'serve')
    for each in failed:
        with open(f'{each}.log') as log:
            print(log.read())


os.chdir(local)
assert ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0
subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
try:
    race()
finally:
    for each in processes:
        each.kill()
        each.wait()

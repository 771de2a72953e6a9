import etcd3, grpc, sys
from etcd3 import etcdrpc
endpoint, ca, key, cert = sys.argv[1:]
host, port = endpoint.split(":")

def client(password):
    return etcd3.client(host=host, port=int(port), ca_cert=ca, cert_key=key, cert_cert=cert,
                        timeout=60, user="root", password=password)

try:
    client("wrong")
    raise AssertionError("any password will do")
except grpc.RpcError as error:
    assert "invalid user ID or password" in error.details(), error
root = client("p")
root.put("python", "1")
since = root.get("python")[1].mod_revision
events, cancel = root.watch("python", start_revision=since)
assert next(events).value == b"1"
cancel()
root.auth_stub.AuthDisable(etcdrpc.AuthDisableRequest(), 60, metadata=root.metadata)
print("authentication is off again")

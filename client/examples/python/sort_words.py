"""Sorts the words of an object in the bucket "texts", and records their number in a key.

Usage: python3 sort_words.py OBJECT

Set the variables of docs/how-to/s3.md, and GATEWAY_URL=https://10.0.0.1:2379.
Set GATEWAY_USER and GATEWAY_PASSWORD to those of a user who may read and write the keys under words/.
While authentication is off, leave out the login.
"""

import base64, json, os, sys, urllib.request
import boto3

def gateway(path, request, token=""):
    call = urllib.request.Request(os.environ["GATEWAY_URL"] + path, json.dumps(request).encode(), {"Authorization": token})
    return json.load(urllib.request.urlopen(call))

def encode(text):
    return base64.b64encode(text.encode()).decode()

def handle(name):
    s3 = boto3.client("s3", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
    words = s3.get_object(Bucket="texts", Key=name)["Body"].read().split()
    s3.put_object(Bucket="texts", Key="sorted/" + name, Body=b" ".join(sorted(words)))

    login = {"name": os.environ["GATEWAY_USER"], "password": os.environ["GATEWAY_PASSWORD"]}
    token = gateway("/v3/auth/authenticate", login)["token"]
    key = encode("words/" + name)
    result = gateway("/v3/kv/txn", {
        "compare": [{"key": key, "target": "CREATE", "create_revision": 0}],
        "success": [{"request_put": {"key": key, "value": encode(str(len(words)))}}],
    }, token)
    return "recorded" if result.get("succeeded") else "already recorded"

print(handle(sys.argv[1]))

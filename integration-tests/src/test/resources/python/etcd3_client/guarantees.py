"""What Debian's python3-etcd3 sees of a cluster: every answer is asserted.

guarantees.py HOST:PORT HOST:PORT ...   one endpoint of each member
Ends with 77 where the module is not installed, and with where it waits when it takes longer than two minutes: some of what the
module waits for has no time limit of its own.
"""
import faulthandler
import hashlib
import io
import queue
import sys
import threading

try:
    import etcd3
except ImportError as error:
    print(error)
    sys.exit(77)

faulthandler.dump_traceback_later(120, exit=True)

PREFIX = "/python/"
PATIENCE = 30

endpoints = [each.rsplit(":", 1) for each in sys.argv[1:]]
clients = [etcd3.client(host=host, port=int(port), timeout=PATIENCE) for host, port in endpoints]
first, second = clients[0], clients[-1]


def key(name):
    return PREFIX + name


def raises(kind, call):
    try:
        call()
    except kind as error:
        return error
    raise AssertionError("no %s was raised" % kind)


def keys_and_values():
    first.put(key("kv/a"), "1")
    value, meta = second.get(key("kv/a"))
    assert value == b"1" and meta.key == key("kv/a").encode()
    assert meta.version == 1 and meta.create_revision == meta.mod_revision
    assert second.get(key("kv/none")) == (None, None)

    before = first.put(key("kv/a"), "2", prev_kv=True)
    assert before.prev_kv.value == b"1"
    _, meta = second.get(key("kv/a"), serializable=True)
    assert second.get(key("kv/a"))[1].version == 2

    for name in "bcd":
        first.put(key("kv/" + name), name)
    found = [value for value, _ in second.get_prefix(key("kv/"), sort_order="descend")]
    assert found == [b"d", b"c", b"b", b"2"], found
    found = [meta.key for _, meta in second.get_range(key("kv/b"), key("kv/d"))]
    assert found == [key("kv/b").encode(), key("kv/c").encode()], found
    found = list(second.get_prefix(key("kv/"), keys_only=True))
    assert len(found) == 4 and all(value == b"" for value, _ in found)
    assert second.get_prefix_response(key("kv/")).count == 4

    assert first.put_if_not_exists(key("kv/e"), "1") is True
    assert second.put_if_not_exists(key("kv/e"), "2") is False
    assert second.replace(key("kv/e"), "1", "3") is True
    assert second.replace(key("kv/e"), "1", "4") is False
    assert first.get(key("kv/e"))[0] == b"3"

    assert first.delete(key("kv/e")) is True
    assert first.delete(key("kv/e")) is False
    gone = first.delete(key("kv/d"), prev_kv=True, return_response=True)
    assert gone.deleted == 1 and gone.prev_kvs[0].value == b"d"
    assert second.delete_prefix(key("kv/")).deleted == 3
    assert list(first.get_prefix(key("kv/"))) == []


def transactions():
    does = first.transactions
    name = key("txn/a")
    done, answers = first.transaction(
        compare=[does.version(name) == 0, does.create(name) == 0, does.mod(name) < 1],
        success=[does.put(name, "1"), does.get(name)],
        failure=[does.get(name)],
    )
    assert done is True and answers[1][0][0] == b"1", answers
    done, answers = second.transaction(
        compare=[does.value(name) == "2"],
        success=[does.delete(name)],
        failure=[
            does.txn(
                compare=[does.value(name) == "1"],
                success=[does.put(name, "3", prev_kv=True)],
                failure=[],
            )
        ],
    )
    assert done is False and answers[0].response_txn.succeeded, answers
    assert first.get(name)[0] == b"3"
    done, _ = first.transaction(compare=[does.version(name) > 1], success=[does.delete(name)], failure=[])
    assert done is True and second.get(name)[0] is None


def watches():
    name = key("watch/a")
    heard = queue.Queue()
    number = first.add_watch_callback(name, heard.put)
    second.put(name, "1")
    answer = heard.get(timeout=PATIENCE)
    assert [event.value for event in answer.events] == [b"1"]
    assert isinstance(answer.events[0], etcd3.events.PutEvent)
    first.cancel_watch(number)

    events, cancel = first.watch_prefix(key("watch/"), prev_kv=True)
    second.put(key("watch/b"), "1")
    event = next(events)
    assert event.key == key("watch/b").encode() and event.value == b"1"
    second.delete(name)
    event = next(events)
    assert isinstance(event, etcd3.events.DeleteEvent) and event.prev_value == b"1"
    cancel()
    assert list(events) == []
    assert heard.empty()

    since = first.get(key("watch/b"))[1].mod_revision
    second.put(key("watch/b"), "2")
    events, cancel = second.watch(key("watch/b"), start_revision=since)
    assert [next(events).value, next(events).value] == [b"1", b"2"]
    cancel()

    threading.Timer(0.2, lambda: second.put(key("watch/once"), "1")).start()
    assert first.watch_once(key("watch/once"), timeout=PATIENCE).value == b"1"
    raises(etcd3.exceptions.WatchTimedOut, lambda: first.watch_once(key("watch/never"), timeout=0.1))


def compaction():
    name = key("compact/a")
    first.put(name, "1")
    old = first.get(name)[1].mod_revision
    first.put(name, "2")
    now = first.get(name)[1].mod_revision
    first.compact(now, physical=True)

    for client in clients:
        # A member that is behind has not heard of the compaction yet: this get waits until it has.
        assert client.get(name)[0] == b"2"
        events, _ = client.watch(name, start_revision=old)
        error = raises(etcd3.exceptions.RevisionCompactedError, lambda: next(events))
        assert error.compacted_revision == now, (error.compacted_revision, now)
    again = raises(Exception, lambda: first.compact(old))
    assert "required revision has been compacted" in str(again), again


def leases():
    lease = first.lease(100)
    assert lease.granted_ttl == 100 and 0 < lease.remaining_ttl <= 100
    second.put(key("lease/a"), "1", lease=lease)
    assert first.get(key("lease/a"))[1].lease_id == lease.id
    assert [bytes(each) for each in lease.keys] == [key("lease/a").encode()]
    renewed = lease.refresh()
    assert [each.TTL for each in renewed] == [100], renewed
    lease.revoke()
    assert second.get(key("lease/a"))[0] is None

    named = second.lease(10, lease_id=4711)
    assert named.id == 4711
    first.put(key("lease/b"), "1", lease=named)
    second.revoke_lease(4711)
    assert first.get(key("lease/b"))[0] is None
    gone = raises(Exception, lambda: first.revoke_lease(4711))
    assert "requested lease not found" in str(gone), gone

    short = first.lease(2)
    events, cancel = second.watch(key("lease/c"))
    first.put(key("lease/c"), "1", lease=short)
    kinds = [type(next(events)), type(next(events))]
    cancel()
    assert kinds == [etcd3.events.PutEvent, etcd3.events.DeleteEvent]


def locks():
    one = first.lock("python", ttl=60)
    other = second.lock("python", ttl=60)
    assert one.acquire(timeout=PATIENCE) is True and one.is_acquired()
    # Waiting for a lock that is held fails inside Debian's own pair of etcd3 and tenacity.
    assert not other.is_acquired()
    assert one.refresh()[0].TTL == 60
    assert one.release() is True
    assert other.acquire(timeout=PATIENCE) is True and other.is_acquired()
    assert one.release() is False
    assert other.release() is True


def cluster():
    members = list(first.members)
    assert len(members) == len(endpoints)
    told = sorted(url for member in members for url in member.client_urls)
    assert told == sorted("http://%s:%s" % (host, port) for host, port in endpoints), told
    assert all(member.peer_urls for member in members)
    status = first.status()
    assert status.leader.id in [member.id for member in members]
    assert [int(part) for part in status.version.split(".")][:2] >= [3, 4]
    # Added first, as etcd has it: its node may come later, or never. The others may hear of it a moment later.
    added = first.add_member(["http://127.0.0.1:1"])
    assert list(added.peer_urls) == ["http://127.0.0.1:1"] and added.name == ""
    assert added.id in [member.id for member in first.members]
    added.update(["http://127.0.0.1:2"])
    assert ["http://127.0.0.1:2"] in [list(member.peer_urls) for member in first.members]
    added.remove()
    assert [member.id for member in first.members] == [member.id for member in members]
    assert status.db_size > 0 and status.raft_index > 0 and status.raft_term > 0
    assert [client.status().leader.id for client in clients] == [status.leader.id] * len(clients)


def maintenance():
    assert list(first.list_alarms()) == []
    first.defragment()
    assert list(first.disarm_alarm()) == []
    saved = io.BytesIO()
    second.snapshot(saved)
    whole = saved.getvalue()
    assert hashlib.sha256(whole[:-32]).digest() == whole[-32:]


def hashes():
    assert isinstance(first.hash(), int)


PARTS = {
    each.__name__: each
    for each in (
        keys_and_values,
        transactions,
        watches,
        compaction,
        leases,
        locks,
        cluster,
        maintenance,
        hashes,
    )
}

for name, part in PARTS.items():
    part()
    print("holds", name, flush=True)

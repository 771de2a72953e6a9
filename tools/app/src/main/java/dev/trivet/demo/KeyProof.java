package dev.trivet.demo;

import com.google.protobuf.ByteString;
import dev.trivet.client.Keys;
import dev.trivet.client.Query;
import dev.trivet.proto.etcd.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Compares the cluster's keys with the responses that the writers received. */
final class KeyProof {
  private static final int PAGE = 1_000;
  private static final int MOST_FAULTS = 5;

  private final Writers writers;
  private final List<String> faults = new ArrayList<>();

  private KeyProof(Writers writers) {
    this.writers = writers;
  }

  /**
   * Finds violations: an acknowledged write that is missing, was applied twice or has another
   * value, and a rejected write that is present.
   */
  static List<String> faults(Writers writers, Keys keys) {
    KeyProof proof = new KeyProof(writers);
    proof.compare(all(keys));
    return List.copyOf(proof.faults);
  }

  /** Every key of the writers, at one revision. */
  private static Map<ByteString, KeyValue> all(Keys keys) {
    Map<ByteString, KeyValue> found = new HashMap<>();
    keys.stream(Query.prefix(Writers.PREFIX), PAGE).forEach(pair -> found.put(pair.getKey(), pair));
    return found;
  }

  private void compare(Map<ByteString, KeyValue> found) {
    writers
        .acknowledged()
        .forEach((number, revision) -> {
          KeyValue pair = found.remove(Writers.key(number));
          if (pair == null) {
            fault("number " + number + ", acknowledged at revision " + revision + ", is lost");
          } else if (pair.getVersion() != 1
              || pair.getModRevision() != revision
              || !pair.getValue().equals(Writers.value(number))) {
            fault(
                "write %d was acknowledged at revision %d, but the key has '%s' at revision %d, version %d"
                    .formatted(
                        number,
                        revision,
                        pair.getValue().toStringUtf8(),
                        pair.getModRevision(),
                        pair.getVersion()));
          }
        });
    writers.unknown().forEach(number -> found.remove(Writers.key(number)));
    writers
        .rejected()
        .forEach(number -> {
          if (found.remove(Writers.key(number)) != null) {
            fault("number " + number + " was reported as not applied, but exists");
          }
        });
    found.keySet().forEach(key -> fault(key.toStringUtf8() + " exists, but no client wrote it"));
  }

  private void fault(String text) {
    if (faults.size() < MOST_FAULTS) {
      faults.add(text);
    }
  }
}

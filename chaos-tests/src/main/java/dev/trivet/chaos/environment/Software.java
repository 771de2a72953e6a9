package dev.trivet.chaos.environment;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.NodeProcess;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The system under test. Both implement etcd's API, so workloads and checkers are the same. */
public enum Software {
  /** Our own. */
  TRIVET {
    @Override
    public String obstacle() {
      return "";
    }

    @Override
    Map<Capability, String> lacking() {
      return Map.of();
    }

    @Override
    String notReady(String endpoint) {
      return Clusters.isEncrypted() ? notReading(endpoint) : NodeProcess.notReady(endpoint);
    }
  },

  /**
   * The locally installed etcd. Running the checkers against a widely trusted store shows whether
   * their findings are credible.
   */
  ETCD {
    @Override
    public String obstacle() {
      return Programs.missing(Etcd.PROGRAM);
    }

    @Override
    Map<Capability, String> lacking() {
      return Map.of(
          Capability.TRIVET,
          "only Trivet has it",
          Capability.SHIM,
          "etcd calls the kernel past the C library",
          Capability.ADDRESSES,
          "etcd's members know each other by address");
    }

    @Override
    String notReady(String endpoint) {
      return notReading(endpoint);
    }
  };

  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final ByteString QUESTION = ByteString.copyFromUtf8("recovery");

  /** Why this machine cannot run it; empty if it can. */
  public abstract String obstacle();

  /** Why the node at an address cannot do a linearizable read now; empty if it can. */
  abstract String notReady(String endpoint);

  /** The same, found out by such a read. */
  private static String notReading(String endpoint) {
    try (TrivetClient client = Clusters.builder(List.of(endpoint)).deadline(TIMEOUT).connect()) {
      var _ = client.keys().get(QUESTION);
      return "";
    } catch (TrivetException e) {
      return e.toString();
    }
  }

  /** What cannot be done to its nodes in any environment, each with the reason. */
  abstract Map<Capability, String> lacking();
}

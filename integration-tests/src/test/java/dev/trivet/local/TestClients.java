package dev.trivet.local;

import dev.trivet.client.TrivetClient;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Clients for tests that expect a response. With the default timeout such a test would assert the
 * speed of the machine: beside another test, a new node can take over 5 s to hash a password.
 */
public final class TestClients {
  /** The POM gives the command line the same timeout. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private TestClients() {}

  public static TrivetClient connect(List<String> endpoints) {
    return builder(endpoints).connect();
  }

  public static TrivetClient.Builder builder(List<String> endpoints) {
    return TrivetClient.builder(endpoints).deadline(TIMEOUT);
  }

  /**
   * Ends a test's client and then its cluster. Either is null if the setup did not get that far.
   */
  public static void close(@Nullable TrivetClient client, @Nullable LocalCluster cluster) {
    if (client != null) {
      client.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }
}

package dev.trivet.testcontainers.internal;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.accesskeys.AccessKey;
import java.time.Duration;
import java.util.List;

/** The client and the S3 key that a test gets. */
public record TestAccess(TrivetClient client, AccessKey key) {
  /** Build machines are often overloaded, and a request should outlast a failover. */
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  /** Connects to nodes that are ready. The caller closes the client. */
  public static TestAccess open(List<String> endpoints) {
    TrivetClient client = TrivetClient.builder(endpoints).deadline(DEADLINE).connect();
    try {
      return new TestAccess(client, client.access().createAccessKey("test"));
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }
}

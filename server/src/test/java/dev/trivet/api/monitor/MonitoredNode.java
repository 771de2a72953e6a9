package dev.trivet.api.monitor;

import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.TestUsers;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.proto.monitor.Event;
import dev.trivet.proto.monitor.GetEventsRequest;
import dev.trivet.proto.monitor.MonitorGrpc;
import io.grpc.Channel;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;

/** A cluster of one node, with the calls that the tests of its monitoring share. */
public final class MonitoredNode implements AutoCloseable {
  private final ApiCluster cluster = new ApiCluster(List.of(TokenKind.SIMPLE));
  private final ApiNode node = cluster.leader();

  public MonitoredNode() throws IOException {}

  public ApiNode node() {
    return node;
  }

  public Channel anonymous() {
    return node.channel;
  }

  public Scrape scrape() {
    return Scrape.of(node.self.clientAddress());
  }

  /** Adds the users root and alice, and turns authentication on. */
  public void enableAuthentication() {
    TestUsers.enableAuthentication(node.channel, "alice");
  }

  public String token(String user) {
    return TestUsers.token(node.channel, user);
  }

  public Channel as(String user) {
    return TestUsers.as(node.channel, user);
  }

  /** Calls the JSON gateway and returns the HTTP status. */
  public int post(String path, String token, String json) throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
              HttpRequest.newBuilder(URI.create("http://" + node.self.clientAddress() + path))
                  .header("Authorization", token)
                  .POST(HttpRequest.BodyPublishers.ofString(json))
                  .build(),
              HttpResponse.BodyHandlers.discarding())
          .statusCode();
    }
  }

  /** The lines of the audit log, oldest first. */
  public static List<String> audit(Channel channel) {
    return MonitorGrpc.newBlockingStub(channel)
        .getEvents(GetEventsRequest.newBuilder().setAudit(true).build())
        .getEventsList()
        .reversed()
        .stream()
        .map(Event::getText)
        .toList();
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }
}

package dev.trivet.api.s3;

import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.api.monitor.Monitoring;
import dev.trivet.api.port.limits.HandshakeGate;
import dev.trivet.api.s3.auth.Credentials;
import dev.trivet.api.s3.auth.S3Authenticator;
import dev.trivet.api.s3.auth.S3Authorizer;
import dev.trivet.api.s3.call.Backend;
import dev.trivet.api.s3.call.Transfers;
import dev.trivet.api.s3.http.HttpLimits;
import dev.trivet.api.s3.http.HttpServer;
import dev.trivet.api.s3.objects.BodyReceiver;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsContexts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A node's S3 port. Started once and closed once. */
public final class S3Port implements AutoCloseable {
  private final HttpServer server;
  private final Path spoolDirectory;

  /**
   * @param certificates null for plain HTTP
   * @param spoolDirectory for the bodies of slow uploads; created at the start
   */
  public S3Port(
      ObjectStore objects,
      Credentials credentials,
      List<String> domains,
      @Nullable Certificates certificates,
      Path spoolDirectory,
      Monitoring monitoring) {
    Transfers transfers = new Transfers();
    Backend backend =
        new Backend(
            objects,
            new S3Authenticator(credentials, InstantSource.system()),
            new S3Authorizer(objects),
            transfers);
    Routes routes = new Routes(new BodyReceiver(spoolDirectory, transfers));
    this.spoolDirectory = spoolDirectory;
    this.server =
        new HttpServer(
            certificates == null ? null : TlsContexts.ofHttpPort(certificates),
            HttpLimits.DEFAULT,
            new S3Handler(backend, routes, domains, monitoring));
  }

  public void start(InetSocketAddress address) throws IOException {
    start(address, new HandshakeGate());
  }

  /** The same, with a gate for TLS handshakes that the node's ports share. */
  public void start(InetSocketAddress address, HandshakeGate gate) throws IOException {
    Files.createDirectories(spoolDirectory);
    var _ = server.start(address, gate);
  }

  @Override
  public void close() {
    server.close();
  }
}

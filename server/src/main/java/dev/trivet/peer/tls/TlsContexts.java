package dev.trivet.peer.tls;

import static java.util.Objects.requireNonNull;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import javax.net.ssl.SSLException;

/** Builds Netty's TLS contexts from a port's {@link Certificates}, with the JDK's TLS provider. */
public final class TlsContexts {
  private static final String[] VERSIONS = {"TLSv1.3", "TLSv1.2"};

  private static final ApplicationProtocolConfig HTTP_1 = alpn(ApplicationProtocolNames.HTTP_1_1);
  private static final ApplicationProtocolConfig HTTP_1_OR_2 =
      alpn(ApplicationProtocolNames.HTTP_1_1, ApplicationProtocolNames.HTTP_2);

  private TlsContexts() {}

  /**
   * For the client port. Clients that offer both protocols, such as browsers and curl, get
   * HTTP/1.1; gRPC clients offer only HTTP/2.
   */
  public static SslContext ofClientPort(Certificates certificates) {
    return new LiveContext(
        certificates, material -> build(server(material).applicationProtocolConfig(HTTP_1_OR_2)));
  }

  /** Like the client port's, but it does not offer HTTP/2. */
  public static SslContext ofHttpPort(Certificates certificates) {
    return new LiveContext(
        certificates, material -> build(server(material).applicationProtocolConfig(HTTP_1)));
  }

  /** For the ports between nodes: callers must present a certificate. */
  public static SslContext ofPeerPort(Certificates certificates) {
    return new LiveContext(certificates, material -> build(server(material)));
  }

  /** For calls to other nodes: their certificates must be for the host that is called. */
  public static SslContext ofPeerChannel(Certificates certificates) {
    return new LiveContext(
        certificates,
        material ->
            build(
                GrpcSslContexts.configure(
                    SslContextBuilder.forClient()
                        .keyManager(new SingleKey(material))
                        .trustManager(requireNonNull(material.trust(), "no authority is given"))
                        .protocols(VERSIONS),
                    SslProvider.JDK)));
  }

  /** Negotiates one of these protocols, which are in the order of preference. */
  private static ApplicationProtocolConfig alpn(String... protocols) {
    return new ApplicationProtocolConfig(
        ApplicationProtocolConfig.Protocol.ALPN,
        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
        protocols);
  }

  private static SslContextBuilder server(TlsKeyMaterial material) {
    SslContextBuilder builder =
        GrpcSslContexts.configure(
            SslContextBuilder.forServer(new SingleKey(material)).protocols(VERSIONS),
            SslProvider.JDK);
    return material.trust() != null
        ? builder.clientAuth(ClientAuth.REQUIRE).trustManager(material.trust())
        : builder;
  }

  private static SslContext build(SslContextBuilder builder) {
    try {
      return builder.build();
    } catch (SSLException e) {
      throw new IllegalStateException("the Java runtime lacks a standard TLS feature", e);
    }
  }
}

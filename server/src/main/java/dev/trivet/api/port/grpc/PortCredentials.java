package dev.trivet.api.port.grpc;

import dev.trivet.api.port.limits.HandshakeGate;
import dev.trivet.peer.PeerTrust;
import dev.trivet.peer.frames.FrameConnections;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsContexts;
import io.grpc.ServerCredentials;
import io.grpc.netty.InternalNettyServerCredentials;
import org.jspecify.annotations.Nullable;

/** Plugs protocol detection, and TLS if it is configured, into a gRPC server. */
public final class PortCredentials {
  private PortCredentials() {}

  /**
   * Returns the credentials for a gRPC server builder.
   *
   * @param certificates null for a plaintext port
   * @param gate where handshakes wait for their turn
   * @throws IllegalStateException if the version of grpc-java is untested
   */
  public static ServerCredentials gated(
      ProtocolDetector detector, @Nullable Certificates certificates, HandshakeGate gate) {
    GrpcCheck.requireTestedVersion();
    return InternalNettyServerCredentials.create(
        certificates == null
            ? detector
            : new Encryption(gate::newHandler, TlsContexts.ofClientPort(certificates), detector));
  }

  /** The same for the peer port, which serves gRPC and frames. */
  public static ServerCredentials ofPeerPort(FrameConnections frames, PeerTrust trust) {
    GrpcCheck.requireTestedVersion();
    PeerProtocolDetector detector = new PeerProtocolDetector(frames);
    Certificates certificates = trust.certificates();
    return InternalNettyServerCredentials.create(
        certificates == null
            ? detector
            : new Encryption(
                TlsContexts.ofPeerPort(certificates), detector, Thread::startVirtualThread));
  }
}

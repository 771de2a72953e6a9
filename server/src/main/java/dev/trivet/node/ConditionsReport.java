package dev.trivet.node;

import dev.trivet.common.BootId;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.proto.api.NodeConditions;
import dev.trivet.proto.peer.ObserveNodeResponse;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Adds this node's certificates, store quota and clock to its reports. Thread-safe. */
final class ConditionsReport {
  private final NodeOptions options;
  private final LongSupplier storeBytes;
  private final InstantSource clock;
  private final String bootId = BootId.read();

  ConditionsReport(NodeOptions options, LongSupplier storeBytes, InstantSource clock) {
    this.options = options;
    this.storeBytes = storeBytes;
    this.clock = clock;
  }

  void addTo(ObserveNodeResponse.Builder report) {
    NodeConditions.Builder conditions =
        report
            .getConditionsBuilder()
            .setStoreBytes(storeBytes.getAsLong())
            .setStoreQuotaBytes(options.space().quotaBytes())
            .setClockMillis(clock.millis())
            .setBootId(bootId);
    addValidity(conditions, "client", options.tls().client());
    addValidity(conditions, "peer", options.tls().peer());
  }

  private static void addValidity(
      NodeConditions.Builder conditions, String port, @Nullable Certificates certificates) {
    if (certificates != null) {
      X509Certificate first = certificates.firstToExpire();
      conditions
          .addCertificatesBuilder()
          .setPort(port)
          .setIsCa(first.getBasicConstraints() >= 0)
          .setNotBeforeMillis(first.getNotBefore().toInstant().toEpochMilli())
          .setNotAfterMillis(first.getNotAfter().toInstant().toEpochMilli());
    }
  }
}

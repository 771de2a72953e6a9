package dev.trivet.node;

import com.google.common.collect.Maps;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.s3.S3Options;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;

/**
 * A node's options as diagnostics show them. Each is listed by hand, so that no secret slips in.
 */
final class NodeSettings {
  private NodeSettings() {}

  static Map<String, String> of(NodeOptions options) {
    Map<String, Object> all = new HashMap<>();
    all.put("data-dir", options.data().toAbsolutePath());
    all.put("client", options.addresses().client());
    all.put("raft", options.addresses().raft());
    all.put("peer", options.addresses().peer());
    all.put("bind", options.bindHost());
    all.put("secret", isSet(!options.secret().isNone()));
    all.put("cert", isSet(options.tls().client() != null));
    all.put("peer-cert", isSet(options.tls().peer() != null));
    all.put("auth-token", options.tokens() instanceof TokenKind.Jwt ? "jwt" : "simple");
    all.put("max-request-bytes", options.limits().requestBytes());
    all.put("max-key-bytes", options.limits().keyBytes());
    all.put("max-txn-ops", options.limits().operations());
    all.put("quota", options.space().quotaBytes());
    all.put("disk-reserve", options.space().reserveBytes());
    all.put(
        "auto-compaction-retention",
        switch (options.keyRetention()) {
          case KeyRetention.All _ -> "0";
          case KeyRetention.Period period -> period.length().toSeconds() + "s";
          case KeyRetention.Revisions revisions -> revisions.count() + " revisions";
        });
    all.put("cors", String.join(",", new TreeSet<>(options.origins().allowed())));
    S3Options s3 = options.s3();
    all.put("s3", s3 == null ? "" : s3.address());
    all.put("s3-domain", s3 == null ? "" : String.join(",", s3.domains()));
    all.put("metrics-name-limit", Objects.toString(options.metricNameLimit(), ""));
    all.put("java", Runtime.version());
    all.put("kernel", System.getProperty("os.version"));
    all.put("processors", Runtime.getRuntime().availableProcessors());
    return Maps.transformValues(all, Object::toString);
  }

  private static String isSet(boolean isGiven) {
    return isGiven ? "(set)" : "";
  }
}

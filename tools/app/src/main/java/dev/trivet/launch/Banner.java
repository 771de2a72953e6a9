package dev.trivet.launch;

import dev.trivet.api.s3.S3Options;
import dev.trivet.node.Node;
import dev.trivet.node.NodeOptions;
import java.io.PrintStream;

/** The startup message for users: the node's addresses, and what to do next. */
final class Banner {
  /** An election takes less than this. Without a majority it never completes. */
  private static final long TIMEOUT_MILLIS = 5_000;

  private static final long LOOK_MILLIS = 50;

  private Banner() {}

  /** Prints in the background, once the node's role is known or after a timeout. */
  static void print(Node node, NodeOptions options, PrintStream err) {
    Thread.ofVirtual()
        .name("banner")
        .start(() -> {
          long end = System.nanoTime() + TIMEOUT_MILLIS * 1_000_000;
          String role = node.role();
          while (role.isEmpty() && System.nanoTime() < end) {
            try {
              Thread.sleep(LOOK_MILLIS);
            } catch (InterruptedException _) {
              return;
            }
            role = node.role();
          }
          err.print(text(options, role.isEmpty() ? "no leader is known yet" : role));
        });
  }

  static String text(NodeOptions options, String role) {
    String client = options.addresses().client();
    boolean isEncrypted = options.tls().client() != null;
    String scheme = isEncrypted ? "https" : "http";
    S3Options s3 = options.s3();
    return """
    trivet node %s is serving
      clients  %s   (metrics at %s://%s/metrics)%s
      console  %s/ui/
      nodes    raft %s, peer %s
      data     %s
      role     %s
      next     trivet cluster status --endpoints %s%s
    """
        .formatted(
            options.name(),
            client,
            scheme,
            client,
            s3 == null ? "" : "\n  s3       " + scheme + "://" + s3.address(),
            scheme + "://" + client,
            options.addresses().raft(),
            options.addresses().peer(),
            options.data().toAbsolutePath().normalize(),
            role,
            client,
            isEncrypted ? " --cacert FILE" : "");
  }
}

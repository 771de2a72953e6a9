package dev.trivet.installer.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.installer.pki.CertificateAuthority;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Trivet's swarm secrets. A secret cannot change, so its name ends in a version number, and the
 * highest is the current one.
 */
public final class Secrets {
  public static final String CLUSTER = "trivet-secret-";
  public static final String CA = "trivet-ca-";

  /**
   * The CA's key together with its certificate, so that one step creates both. No service has it.
   */
  public static final String CA_KEY = "trivet-ca-key-";

  public static final String CERTIFICATE = "trivet-cert-";
  public static final String KEY = "trivet-key-";
  public static final String ROOT_PASSWORD = "trivet-root-";
  public static final String DRIVER_PASSWORD = "trivet-volumes-";
  public static final String S3_ID = "trivet-s3-id-";
  public static final String S3_KEY = "trivet-s3-key-";
  public static final List<String> KINDS =
      List.of(CLUSTER, CA, CA_KEY, CERTIFICATE, KEY, ROOT_PASSWORD, DRIVER_PASSWORD, S3_ID, S3_KEY);

  /** For clients on a node's own server, or behind an ssh tunnel. */
  public static final List<String> LOCAL_NAMES = List.of("localhost", "127.0.0.1");

  private static final SecureRandom RANDOM = new SecureRandom();

  /** The names of the secrets with a certificate and its key. */
  public record Pair(String certificate, String key) {}

  private final SwarmSession session;

  public Secrets(SwarmSession session) {
    this.session = session;
  }

  /** The names of one kind, oldest first. */
  public static List<String> of(String kind, Collection<String> names) {
    return names.stream()
        .filter(name -> name.matches(kind + "\\d{1,9}"))
        .sorted(Comparator.comparingInt(name -> versionOf(kind, name)))
        .toList();
  }

  /** The current name of a kind, or the first one if none exists yet. */
  public static String current(String kind, Collection<String> names) {
    List<String> existing = of(kind, names);
    return existing.isEmpty() ? kind + 1 : existing.getLast();
  }

  private static int versionOf(String kind, String name) {
    return Integer.parseInt(name.substring(kind.length()));
  }

  public static String randomText() {
    byte[] bytes = new byte[24];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** Creates the first secret of a kind, unless one exists. */
  public void ensure(
      String kind, Collection<String> existing, String purpose, Supplier<String> content) {
    ensureBytes(kind, existing, purpose, () -> content.get().getBytes(UTF_8));
  }

  public void ensureBytes(
      String kind, Collection<String> existing, String purpose, Supplier<byte[]> content) {
    if (of(kind, existing).isEmpty()) {
      session
          .progress()
          .change(
              "create the secret %s1: %s".formatted(kind, purpose),
              () -> session.swarm().createSecret(kind + 1, content.get()));
    }
  }

  /** Creates a secret of a kind with the next number, and returns its name. */
  public String createNext(String kind, String content) {
    List<String> existing = of(kind, session.swarm().secrets().keySet());
    String name = kind + (existing.isEmpty() ? 1 : versionOf(kind, existing.getLast()) + 1);
    session
        .progress()
        .change("create the secret " + name, () -> session.swarm().createSecret(name, content));
    return name;
  }

  /** Makes a service mount this secret as a file that it has already. */
  public Consumer<ServiceEditor> using(String file, String name) {
    String id = session.swarm().secrets().getOrDefault(name, "");
    return service -> service.setSecret(file, name, id);
  }

  /** Removes the secrets of a kind before this one, and returns those that a service still uses. */
  public List<String> removeBefore(String kind, String name) {
    Supplier<List<String>> older =
        () ->
            of(kind, session.swarm().secrets().keySet()).stream()
                .filter(each -> versionOf(kind, each) < versionOf(kind, name))
                .toList();
    older.get().forEach(session.swarm()::removeSecretIfUnused);
    return older.get();
  }

  /** The names that the next certificate and its key get. */
  public static Pair nextPair(Collection<String> existing) {
    int last =
        Stream.of(CERTIFICATE, KEY)
            .flatMap(kind -> of(kind, existing).stream().map(name -> versionOf(kind, name)))
            .reduce(0, Math::max);
    return new Pair(CERTIFICATE + (last + 1), KEY + (last + 1));
  }

  public void store(Pair pair, Supplier<CertificateAuthority.Issued> issue) {
    session
        .progress()
        .change(
            "create the secrets %s and %s: the nodes' certificate and key"
                .formatted(pair.certificate(), pair.key()),
            () -> {
              CertificateAuthority.Issued issued = issue.get();
              session.swarm().createSecret(pair.key(), issued.key());
              session.swarm().createSecret(pair.certificate(), issued.certificate());
            });
  }

  /** Makes a node's service use a certificate. */
  public Consumer<ServiceEditor> using(Pair pair) {
    return using(Deployment.CERTIFICATE_FILE, pair.certificate())
        .andThen(using(Deployment.KEY_FILE, pair.key()));
  }

  /** Removes the node certificates and keys that no service uses. */
  public void removeUnusedCertificates() {
    Set<String> names = session.swarm().secrets().keySet();
    Stream.of(CERTIFICATE, KEY)
        .flatMap(kind -> of(kind, names).stream())
        .forEach(session.swarm()::removeSecretIfUnused);
  }
}

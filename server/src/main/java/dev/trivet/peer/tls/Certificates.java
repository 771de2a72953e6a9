package dev.trivet.peer.tls;

import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificates of a port. Handshakes check the files for changes, at most once a second. While
 * the new files are invalid or partly replaced, the old certificates stay in use.
 *
 * <p>Thread-safe, and starts no thread.
 */
public final class Certificates {
  private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);
  private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final TlsFiles files;
  private final InstantSource clock;
  private List<Stamp> stamps;

  /** Why the newest files were rejected, so that the reason is logged only once. */
  private String problem = "";

  private long lookedNanos = System.nanoTime();
  private volatile TlsKeyMaterial current;

  /** The attributes by which a changed file is detected. */
  private record Stamp(long millis, long size, String identity) {}

  private Certificates(
      TlsFiles files, InstantSource clock, List<Stamp> stamps, TlsKeyMaterial first) {
    this.files = files;
    this.clock = clock;
    this.stamps = stamps;
    this.current = first;
  }

  /**
   * Reads the files.
   *
   * @param clock for checking a certificate's validity period
   * @throws TrivetException INVALID_ARGUMENT with the file's name if a file is missing or
   *     unreadable, the certificate has expired, or the key does not match it
   */
  public static Certificates read(TlsFiles files, InstantSource clock) {
    List<Stamp> stamps = stamps(files);
    return new Certificates(files, clock, stamps, load(files, clock));
  }

  /** Whether callers need a certificate signed by the CA. */
  public boolean isMutual() {
    return files.authority() != null;
  }

  /** The earliest expiry in the current certificate chain. */
  public Instant expiry() {
    return current().chain().stream()
        .map(certificate -> certificate.getNotAfter().toInstant())
        .min(Comparator.naturalOrder())
        .orElseThrow();
  }

  /**
   * The certificate whose expiry first ends this port's handshakes: one of its chain, or the CA
   * that signed the chain. Of several versions of that CA, the one that lasts longest counts.
   */
  public X509Certificate firstToExpire() {
    return Stream.concat(current().chain().stream(), authorityOf(this).stream())
        .min(Comparator.comparing(X509Certificate::getNotAfter))
        .orElseThrow();
  }

  /** Of this port's CAs that have the name of a port's issuer, the one that lasts longest. */
  public Optional<X509Certificate> authorityOf(Certificates port) {
    X509ExtendedTrustManager trust = current().trust();
    X500Principal issuer = port.current().chain().getLast().getIssuerX500Principal();
    return Stream.of(trust == null ? new X509Certificate[0] : trust.getAcceptedIssuers())
        .filter(candidate -> candidate.getSubjectX500Principal().equals(issuer))
        .max(Comparator.comparing(X509Certificate::getNotAfter));
  }

  /** The content of the files, which is a new object after each change. */
  TlsKeyMaterial current() {
    look();
    return current;
  }

  private synchronized void look() {
    long now = System.nanoTime();
    if (now - lookedNanos < LOOK_NANOS) {
      return;
    }
    lookedNanos = now;
    List<Stamp> seen = stamps(files);
    if (seen.equals(stamps)) {
      return;
    }
    try {
      TlsKeyMaterial changed = load(files, clock);
      // Recorded only on success: rejected files can become valid without changing, through a
      // permission change or the passing of time.
      stamps = seen;
      problem = "";
      current = changed;
      LOG.info(
          "certificate {} was read again; it is valid until {}",
          files.certificate(),
          changed.chain().getFirst().getNotAfter());
    } catch (TrivetException e) {
      String reason = String.valueOf(e.getMessage());
      if (!reason.equals(problem)) {
        problem = reason;
        LOG.warn("the former certificate stays in force: {}", reason);
      }
    }
  }

  private static TlsKeyMaterial load(TlsFiles files, InstantSource clock) {
    return TlsKeyMaterial.load(files, Date.from(clock.instant()));
  }

  private static List<Stamp> stamps(TlsFiles files) {
    List<Stamp> stamps = new ArrayList<>();
    stamps.add(stamp(files.certificate()));
    stamps.add(stamp(files.key()));
    Path authority = files.authority();
    if (authority != null) {
      stamps.add(stamp(authority));
    }
    return stamps;
  }

  private static Stamp stamp(Path file) {
    try {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      return new Stamp(
          found.lastModifiedTime().toMillis(), found.size(), String.valueOf(found.fileKey()));
    } catch (IOException _) {
      // Loading the file will report the cause.
      return new Stamp(0, 0, "unreadable");
    }
  }
}

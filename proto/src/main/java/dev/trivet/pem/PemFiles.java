package dev.trivet.pem;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads PEM files for TLS, at both ends of connections, and for signatures. Every error is
 * INVALID_ARGUMENT, names the file and says what to do.
 */
public final class PemFiles {
  private static final Pattern PEM =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]+)-----END", Pattern.DOTALL);
  private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");
  private static final byte[] PROBE = "trivet".getBytes(StandardCharsets.US_ASCII);

  private PemFiles() {}

  /**
   * All certificates of a file, in its order; at least one.
   *
   * @throws TrivetException INVALID_ARGUMENT
   */
  public static List<X509Certificate> certificates(Path file) {
    try {
      List<X509Certificate> found = new ArrayList<>();
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (Certificate each :
          factory.generateCertificates(
              new ByteArrayInputStream(read(file).getBytes(StandardCharsets.ISO_8859_1)))) {
        found.add((X509Certificate) each);
      }
      if (!found.isEmpty()) {
        return found;
      }
    } catch (CertificateException e) {
      throw bad(file, "no certificate in PEM form (BEGIN CERTIFICATE) can be read in it", e);
    }
    throw bad(file, "it holds no certificate (BEGIN CERTIFICATE)");
  }

  /**
   * The first private key of a file.
   *
   * @throws TrivetException INVALID_ARGUMENT, also when it has a password or is neither PKCS#8 nor
   *     PKCS#1
   */
  public static PrivateKey key(Path file) {
    Matcher blocks = PEM.matcher(read(file));
    while (blocks.find()) {
      String kind = blocks.group(1);
      if (kind.equals("PRIVATE KEY")) {
        return key(file, decode(file, blocks.group(2)));
      }
      if (kind.equals("RSA PRIVATE KEY")) {
        return key(file, rsaToPkcs8(decode(file, blocks.group(2))));
      }
      if (kind.endsWith(" PRIVATE KEY")) {
        throw bad(
            file,
            "it holds a key of the form '%s': write it as PKCS#8 without a password, by 'openssl pkcs8 -topk8 -nocrypt -in %s'"
                .formatted(kind, file));
      }
    }
    throw bad(file, "it holds no private key (BEGIN PRIVATE KEY)");
  }

  /**
   * The first public key of a file, or its first certificate's.
   *
   * @throws TrivetException INVALID_ARGUMENT
   */
  public static PublicKey publicKey(Path file) {
    Matcher blocks = PEM.matcher(read(file));
    while (blocks.find()) {
      switch (blocks.group(1)) {
        case "PUBLIC KEY" -> {
          return publicKey(file, decode(file, blocks.group(2)));
        }
        case "CERTIFICATE" -> {
          return certificates(file).getFirst().getPublicKey();
        }
        default -> {}
      }
    }
    throw bad(file, "it holds no public key (BEGIN PUBLIC KEY)");
  }

  private static PublicKey publicKey(Path file, byte[] encoded) {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(encoded));
      } catch (InvalidKeySpecException _) {
        // A key of another algorithm: try the next one.
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every Java runtime has " + algorithm, e);
      }
    }
    throw bad(file, "its public key is none of " + ALGORITHMS + ", or damaged");
  }

  /**
   * Helm and cert-manager write RSA keys as PKCS#1, which Java reads only in a PrivateKeyInfo (RFC
   * 5208).
   */
  private static byte[] rsaToPkcs8(byte[] pkcs1) {
    byte[] versionAndAlgorithm = HexFormat.of().parseHex("020100300d06092a864886f70d0101010500");
    int length = versionAndAlgorithm.length + 4 + pkcs1.length;
    // A SEQUENCE and an OCTET STRING. The length of every usable key takes two bytes.
    return ByteBuffer.allocate(4 + length)
        .putShort((short) 0x3082)
        .putShort((short) length)
        .put(versionAndAlgorithm)
        .putShort((short) 0x0482)
        .putShort((short) pkcs1.length)
        .put(pkcs1)
        .array();
  }

  private static PrivateKey key(Path file, byte[] encoded) {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(encoded));
      } catch (InvalidKeySpecException _) {
        // A key of another algorithm: try the next one.
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every Java runtime has " + algorithm, e);
      }
    }
    throw bad(file, "its private key is none of " + ALGORITHMS + ", or damaged");
  }

  /**
   * Requires that a key belongs to a certificate.
   *
   * @throws TrivetException INVALID_ARGUMENT
   */
  public static void requirePair(
      Path certificateFile, X509Certificate own, Path keyFile, PrivateKey key) {
    if (!isPair(own.getPublicKey(), key)) {
      throw bad(
          keyFile,
          "it is not the key of the certificate in "
              + certificateFile
              + ": give the two that were made together");
    }
  }

  /** Whether two keys are a pair, tested by signing with one and verifying with the other. */
  public static boolean isPair(PublicKey verifying, PrivateKey signing) {
    try {
      String algorithm =
          switch (signing.getAlgorithm()) {
            case "EC" -> "SHA256withECDSA";
            case "RSA" -> "SHA256withRSA";
            default -> signing.getAlgorithm();
          };
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(signing);
      signature.update(PROBE);
      byte[] signed = signature.sign();
      signature.initVerify(verifying);
      signature.update(PROBE);
      return signature.verify(signed);
    } catch (GeneralSecurityException _) {
      // The keys are of different kinds.
      return false;
    }
  }

  private static byte[] decode(Path file, String base64) {
    try {
      return Base64.getMimeDecoder().decode(base64);
    } catch (IllegalArgumentException e) {
      throw bad(file, "its key is damaged", e);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException e) {
      throw bad(file, "there is no such file", e);
    } catch (IOException e) {
      throw bad(file, "it cannot be read: " + e, e);
    }
  }

  /** What is wrong with a file, and what to do. */
  public static TrivetException bad(Path file, String why) {
    return ErrorCode.INVALID_ARGUMENT.exception(message(file, why));
  }

  /** The same with a cause. */
  public static TrivetException bad(Path file, String why, Throwable cause) {
    return ErrorCode.INVALID_ARGUMENT.exception(message(file, why), cause);
  }

  private static String message(Path file, String why) {
    return "file " + file + ": " + why;
  }

  /** A certificate as PEM text. */
  public static String encode(X509Certificate certificate) {
    try {
      return "-----BEGIN CERTIFICATE-----\n"
          + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(certificate.getEncoded())
          + "\n-----END CERTIFICATE-----\n";
    } catch (CertificateEncodingException e) {
      throw new IllegalStateException("a certificate that was parsed has an encoding", e);
    }
  }

  /** The DNS names and IP addresses that a certificate is valid for. */
  public static List<String> names(X509Certificate certificate) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null
          ? List.of()
          : names.stream()
              .filter(name -> name.getFirst() instanceof Integer type && (type == 2 || type == 7))
              .map(name -> String.valueOf(name.get(1)))
              .toList();
    } catch (CertificateException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the certificate's names cannot be read", e);
    }
  }
}

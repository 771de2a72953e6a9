package dev.trivet.installer.pki;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** A CA that issues the certificate which the nodes use on all their ports. */
public final class CertificateAuthority {
  /** Apple's systems reject a server certificate that is valid for more than 825 days. */
  private static final Duration NODE_VALIDITY = Duration.ofDays(800);

  private static final Duration CA_VALIDITY = Duration.ofDays(20 * 365);

  /** For servers whose clock is behind. */
  private static final Duration BACKDATING = Duration.ofDays(1);

  private static final Pattern DNS_NAME =
      Pattern.compile(
          "(?=.{1,253}$)(\\*\\.)?([a-zA-Z0-9-]{1,63}\\.)*[a-zA-Z0-9-]*[a-zA-Z][a-zA-Z0-9-]*");
  private static final List<String> PRIVATE_NETWORKS =
      List.of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16");
  private static final SecureRandom RANDOM = new SecureRandom();

  /** A certificate and its private key, as PEM. */
  public record Issued(String certificate, String key) {
    @Override
    public String toString() {
      return certificate;
    }
  }

  private final X509Certificate certificate;
  private final PrivateKey key;

  /** Takes the CA's certificate and private key as PEM. Either text may hold both. */
  public CertificateAuthority(String certificate, String key) {
    this.certificate = Pem.certificate(certificate);
    this.key = Pem.key(key);
  }

  /** Creates the self-signed certificate and the key of a new CA. */
  public static Issued create(Instant now) {
    try {
      KeyPair keys = newKeys();
      X500Name name = new X500Name("CN=Trivet CA %08x".formatted(RANDOM.nextInt()));
      X509v3CertificateBuilder builder =
          beginAuthority(name, keys.getPublic(), now, now.plus(CA_VALIDITY));
      return sign(builder, keys.getPrivate(), keys);
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw new IllegalStateException("every Java runtime can sign with P-256", e);
    }
  }

  /**
   * Issues a certificate for server and client use, with a new key.
   *
   * @param names DNS names and IP addresses
   * @throws TrivetException INVALID_ARGUMENT if a name is invalid, the CA has expired, or its key
   *     does not match its certificate
   */
  public Issued issue(Collection<String> names, Instant now) {
    GeneralName[] subjects =
        names.stream().distinct().map(CertificateAuthority::nameOf).toArray(GeneralName[]::new);
    Instant limit = certificate.getNotAfter().toInstant();
    if (!limit.isAfter(now)) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the CA expired at " + limit);
    }
    Instant end = limit.isBefore(now.plus(NODE_VALIDITY)) ? limit : now.plus(NODE_VALIDITY);
    try {
      KeyPair keys = newKeys();
      JcaX509CertificateHolder issuer = new JcaX509CertificateHolder(certificate);
      KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
      X509v3CertificateBuilder builder =
          begin(issuer.getSubject(), new X500Name("CN=trivet-node"), keys.getPublic(), now, end)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
              .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(subjects));
      SubjectKeyIdentifier keyId = SubjectKeyIdentifier.fromExtensions(issuer.getExtensions());
      if (keyId != null) {
        builder.addExtension(
            Extension.authorityKeyIdentifier,
            false,
            new AuthorityKeyIdentifier(keyId.getKeyIdentifier()));
      }
      Issued issued = sign(builder, key, keys);
      Pem.certificate(issued.certificate()).verify(certificate.getPublicKey());
      return issued;
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the CA key does not match the CA certificate " + certificate.getSubjectX500Principal(),
          e);
    }
  }

  /**
   * Returns a second certificate of this CA, as PEM, with name constraints (RFC 5280, 4.2.1.10). A
   * client that trusts only it accepts the CA for these names, their subdomains, localhost and
   * private IPv4 addresses.
   *
   * <p>The first certificate has no constraints, because its clients would reject the nodes as soon
   * as their certificate got another name.
   */
  public String constrainedTo(Collection<String> names, Instant now) {
    // A type of name that is not listed would be unconstrained, so both types are always listed.
    GeneralSubtree[] permitted =
        Stream.concat(
                PRIVATE_NETWORKS.stream()
                    .map(network -> new GeneralName(GeneralName.iPAddress, network)),
                Stream.concat(Stream.of("localhost"), names.stream())
                    .map(CertificateAuthority::subtreeOf))
            .distinct()
            .map(GeneralSubtree::new)
            .toArray(GeneralSubtree[]::new);
    try {
      X500Name name = new JcaX509CertificateHolder(certificate).getSubject();
      KeyPair keys = new KeyPair(certificate.getPublicKey(), key);
      X509v3CertificateBuilder builder =
          beginAuthority(name, keys.getPublic(), now, certificate.getNotAfter().toInstant())
              .addExtension(
                  Extension.extendedKeyUsage,
                  false,
                  new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))
              .addExtension(Extension.nameConstraints, true, new NameConstraints(permitted, null));
      return sign(builder, key, keys).certificate();
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot sign with the CA's key: " + e.getMessage(), e);
    }
  }

  private static GeneralName subtreeOf(String name) {
    return IPAddress.isValid(name)
        ? new GeneralName(GeneralName.iPAddress, name + (name.contains(":") ? "/128" : "/32"))
        : new GeneralName(GeneralName.dNSName, name.startsWith("*.") ? name.substring(2) : name);
  }

  /**
   * Checks names before anything depends on them.
   *
   * @throws TrivetException INVALID_ARGUMENT unless each is a DNS name or an IP address
   */
  public static void requireValid(Collection<String> names) {
    names.forEach(CertificateAuthority::nameOf);
  }

  private static GeneralName nameOf(String name) {
    if (IPAddress.isValid(name)) {
      return new GeneralName(GeneralName.iPAddress, name);
    }
    if (!DNS_NAME.matcher(name).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + name + "' is neither a DNS name nor an IP address");
    }
    return new GeneralName(GeneralName.dNSName, name);
  }

  private static KeyPair newKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  private static X509v3CertificateBuilder beginAuthority(
      X500Name name, PublicKey key, Instant now, Instant end)
      throws GeneralSecurityException, IOException {
    return begin(name, name, key, now, end)
        .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
        .addExtension(
            Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
  }

  private static X509v3CertificateBuilder begin(
      X500Name issuer, X500Name subject, PublicKey key, Instant now, Instant end)
      throws GeneralSecurityException, IOException {
    BigInteger serial = new BigInteger(127, RANDOM).setBit(0);
    return new JcaX509v3CertificateBuilder(
            issuer, serial, Date.from(now.minus(BACKDATING)), Date.from(end), subject, key)
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key));
  }

  private static Issued sign(X509v3CertificateBuilder builder, PrivateKey signer, KeyPair subject)
      throws IOException, OperatorCreationException {
    String algorithm =
        switch (signer.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default ->
              throw ErrorCode.INVALID_ARGUMENT.exception(
                  "the CA key is of type "
                      + signer.getAlgorithm()
                      + "; only RSA and EC are supported");
        };
    byte[] der = builder.build(new JcaContentSignerBuilder(algorithm).build(signer)).getEncoded();
    return new Issued(
        Pem.encode("CERTIFICATE", der),
        Pem.encode("PRIVATE KEY", subject.getPrivate().getEncoded()));
  }
}

package dev.trivet.mount.process;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.ClientConfiguration;
import dev.trivet.client.internal.rpc.Login;
import dev.trivet.client.internal.tls.CertificateFiles;
import dev.trivet.client.internal.tls.ClientCertificates;
import dev.trivet.client.internal.tls.EncodedCertificates;
import dev.trivet.errors.ErrorCode;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.proto.mount.ClientSettings;
import dev.trivet.proto.mount.MountOrder;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Describes a mount and its client to the child, and reads that description there. */
public final class ChildMountConfig {
  /** The properties that decide how nodes are reached and trusted. Some are passwords. */
  private static final Pattern INHERITED =
      Pattern.compile(
          "(javax?\\.net|sun\\.net|jdk\\.(net|tls)|https?|io\\.netty\\.native|trivet)\\..*");

  private ChildMountConfig() {}

  public static MountOrder of(
      TrivetClient client, String volume, Path mountpoint, String holder, MountOptions options) {
    MountOrder.Builder order =
        MountOrder.newBuilder()
            .setVolume(volume)
            .setMountpoint(mountpoint.toString())
            .setHolder(holder)
            .setIsReadOnly(options.isReadOnly())
            .setAllowsSuid(options.allowsSuid())
            .setClient(encode(client.configuration()));
    System.getProperties().stringPropertyNames().stream()
        .filter(INHERITED.asMatchPredicate())
        .forEach(name -> order.putSystemProperties(name, System.getProperty(name, "")));
    return order.build();
  }

  private static ClientSettings encode(ClientConfiguration client) {
    ClientCertificates certificates = client.certificates();
    ClientSettings.Builder settings =
        ClientSettings.newBuilder()
            .addAllEndpoints(client.endpoints())
            .setDeadlineMillis(client.deadline().toMillis())
            .setUser(client.login().user())
            .setPassword(client.login().password())
            .setPasswordFile(text(client.passwordFile()))
            .setAuthorities(
                ByteString.copyFrom(EncodedCertificates.encode(certificates.authorities())))
            .setChain(ByteString.copyFrom(EncodedCertificates.encode(certificates.chain())))
            .setAuthoritiesFile(text(client.certificateFiles().authorities()))
            .setCertificateFile(text(client.certificateFiles().certificate()))
            .setKeyFile(text(client.certificateFiles().key()));
    PrivateKey key = certificates.key();
    if (key != null) {
      settings.setKey(ByteString.copyFrom(key.getEncoded())).setKeyAlgorithm(key.getAlgorithm());
    }
    return settings.build();
  }

  /** Connects as the parent's client does. */
  public static TrivetClient connect(ClientSettings settings) {
    return TrivetClient.connectAs(
        new ClientConfiguration(
            settings.getEndpointsList(),
            Duration.ofMillis(settings.getDeadlineMillis()),
            new Login(settings.getUser(), settings.getPassword()),
            path(settings.getPasswordFile()),
            certificates(settings),
            new CertificateFiles(
                path(settings.getAuthoritiesFile()),
                path(settings.getCertificateFile()),
                path(settings.getKeyFile()))));
  }

  private static ClientCertificates certificates(ClientSettings settings) {
    try {
      return new ClientCertificates(
          EncodedCertificates.decode(settings.getAuthorities().toByteArray()),
          EncodedCertificates.decode(settings.getChain().toByteArray()),
          settings.getKey().isEmpty()
              ? null
              : KeyFactory.getInstance(settings.getKeyAlgorithm())
                  .generatePrivate(new PKCS8EncodedKeySpec(settings.getKey().toByteArray())));
    } catch (GeneralSecurityException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the mount's process cannot use the certificates: " + e.getMessage(), e);
    }
  }

  /** A path of another file system, such as a jar's, means nothing to the child. */
  private static String text(@Nullable Path file) {
    return file != null && file.getFileSystem().equals(FileSystems.getDefault())
        ? file.toString()
        : "";
  }

  private static @Nullable Path path(String text) {
    return text.isEmpty() ? null : Path.of(text);
  }
}

package dev.trivet.jvm;

import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.util.List;
import java.util.Map;
import org.conscrypt.Conscrypt;
import org.jspecify.annotations.Nullable;

/**
 * Offers those algorithms of Conscrypt that the JDK runs quickly only with the optimizing compiler.
 * The TLS protocol, certificates, keys and random numbers remain the JDK's, so they behave as in
 * every other Java program.
 */
final class NativeProvider extends Provider {
  static final String NAME = "TrivetNative";

  /** By type of service. The JDK's HMAC and PBKDF2 use these digests too. */
  private static final Map<String, List<String>> ALGORITHMS =
      Map.of(
          "Cipher", List.of("AES/GCM/NoPadding"),
          "MessageDigest", List.of("MD5", "SHA-1", "SHA-256", "SHA-384", "SHA-512"),
          "Signature", List.of("SHA256withECDSA", "SHA384withECDSA"));

  /**
   * @throws LinkageError if Conscrypt or its native library cannot be loaded
   */
  NativeProvider() {
    super(NAME, "1", "Ciphers, digests and signatures of Conscrypt");
    Provider conscrypt = Conscrypt.newProvider();
    ALGORITHMS.forEach((type, algorithms) ->
        algorithms.forEach(
            name -> putService(new Delegate(this, conscrypt.getService(type, name)))));
  }

  private static final class Delegate extends Service {
    private final Service target;

    Delegate(Provider provider, Service target) {
      super(provider, target.getType(), target.getAlgorithm(), target.getClassName(), null, null);
      this.target = target;
    }

    @Override
    public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
      return getType().equals("Cipher") ? new GcmCipher() : target.newInstance(parameter);
    }

    @Override
    public boolean supportsParameter(Object parameter) {
      return target.supportsParameter(parameter);
    }
  }
}

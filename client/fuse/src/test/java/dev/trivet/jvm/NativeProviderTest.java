package dev.trivet.jvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.util.Random;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What earlier releases have stored or signed with the JDK's algorithms stays valid. */
final class NativeProviderTest {
  private static final String GCM = "AES/GCM/NoPadding";

  private final Provider provider = new NativeProvider();
  private final byte[] data = new byte[1000];

  NativeProviderTest() {
    new Random(1).nextBytes(data);
  }

  @ParameterizedTest
  @ValueSource(strings = {"MD5", "SHA-1", "SHA-256", "SHA-384", "SHA-512"})
  void digestsEqualThoseOfTheJdk(String name) throws GeneralSecurityException {
    assertThat(MessageDigest.getInstance(name, provider).digest(data))
        .isEqualTo(MessageDigest.getInstance(name).digest(data));
  }

  @Test
  void theCipherOpensWhatTheJdkHasSealedAndRejectsAChange() throws GeneralSecurityException {
    byte[] sealed = initialized(Cipher.getInstance(GCM), Cipher.ENCRYPT_MODE).doFinal(data);

    assertThat(decrypt(sealed)).isEqualTo(data);
    sealed[0] ^= 1;
    assertThatThrownBy(() -> decrypt(sealed)).isInstanceOf(AEADBadTagException.class);
  }

  /** As the JDK's TLS engine calls it: in place, in the middle of a larger array. */
  @Test
  void recordsInHeapBuffersLeaveNoDirectMemoryToTheCollector() throws GeneralSecurityException {
    byte[] sealed = initialized(Cipher.getInstance(GCM), Cipher.ENCRYPT_MODE).doFinal(data);
    BufferPoolMXBean direct =
        ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .filter(pool -> pool.getName().equals("direct"))
            .findFirst()
            .orElseThrow();
    long before = direct.getCount();

    for (int i = 0; i < 200; i++) {
      ByteBuffer record = ByteBuffer.allocate(4096).position(7).slice().put(data);
      initialized(Cipher.getInstance(GCM, provider), Cipher.ENCRYPT_MODE)
          .doFinal(record.duplicate().flip(), record.clear());
      assertThat(record.flip()).isEqualTo(ByteBuffer.wrap(sealed));
      initialized(Cipher.getInstance(GCM, provider), Cipher.DECRYPT_MODE)
          .doFinal(record.duplicate(), record);
      assertThat(record.flip()).isEqualTo(ByteBuffer.wrap(data));
    }

    assertThat(direct.getCount() - before).isLessThan(20);
  }

  @ParameterizedTest
  @ValueSource(strings = {"secp256r1", "secp384r1", "secp521r1"})
  void theJdkAcceptsASignatureWithItsOwnKey(String curve) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec(curve));
    KeyPair keys = generator.generateKeyPair();
    Signature signer = Signature.getInstance("SHA256withECDSA", provider);
    signer.initSign(keys.getPrivate());
    signer.update(data);

    Signature verifier = Signature.getInstance("SHA256withECDSA");
    verifier.initVerify(keys.getPublic());
    verifier.update(data);

    assertThat(verifier.verify(signer.sign())).isTrue();
  }

  private byte[] decrypt(byte[] sealed) throws GeneralSecurityException {
    return initialized(Cipher.getInstance(GCM, provider), Cipher.DECRYPT_MODE).doFinal(sealed);
  }

  private Cipher initialized(Cipher cipher, int mode) throws GeneralSecurityException {
    cipher.init(
        mode, new SecretKeySpec(data, 0, 32, "AES"), new GCMParameterSpec(128, data, 32, 12));
    cipher.updateAAD(data, 44, 5);
    return cipher;
  }
}

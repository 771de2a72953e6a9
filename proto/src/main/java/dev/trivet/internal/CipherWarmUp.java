package dev.trivet.internal;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Has the JVM compile AES-GCM when a process first prepares for TLS.
 *
 * <p>The JDK uses the CPU's instructions for AES-GCM only once the optimizing compiler has compiled
 * two short methods, and is over ten times slower until then. In a busy process, they would wait in
 * the compiler's queue for minutes. So node.args and mount.args put them first, which blocks the
 * thread that makes them hot. This class provides that thread, so that no request has to wait.
 *
 * <p>Thread-safe.
 */
public final class CipherWarmUp {
  /** The content of a full TLS record, and the byte for its type. */
  private static final int RECORD_BYTES = 16 * 1024 + 1;

  /** Compiled code is discarded when it meets a case that it has not seen. */
  private static final int[] SIZES = {0, 1, 16, 17, 512, RECORD_BYTES};

  private static final int HEADER_BYTES = 5;
  private static final int TAG_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int KEY_BYTES = 32;

  /** A round calls each of the two methods over 60 times. */
  private static final int ROUNDS = 100;

  private static final AtomicBoolean isWanted = new AtomicBoolean();

  private final Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
  private final SecretKeySpec key = new SecretKeySpec(new byte[KEY_BYTES], "AES");
  private final ByteBuffer nonce = ByteBuffer.allocate(NONCE_BYTES);

  private CipherWarmUp() throws GeneralSecurityException {}

  /** For processes that run for long and transfer much. Others keep their CPU time. */
  public static void enable() {
    isWanted.set(true);
  }

  /** Starts the warm-up in the background, if it was enabled since the last start. */
  public static void start() {
    if (isWanted.getAndSet(false)) {
      Thread.ofPlatform().name("cipher-warm-up").daemon().start(CipherWarmUp::run);
    }
  }

  private static void run() {
    // The JDK has different code for the two kinds.
    ByteBuffer direct = ByteBuffer.allocateDirect(RECORD_BYTES + TAG_BYTES);
    ByteBuffer heap = ByteBuffer.allocate(RECORD_BYTES + TAG_BYTES);
    try {
      CipherWarmUp warmUp = new CipherWarmUp();
      for (int i = 0; i < ROUNDS; i++) {
        for (int size : SIZES) {
          warmUp.encryptAndDecrypt(direct, size);
          warmUp.encryptAndDecrypt(heap, size);
        }
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java runtime has AES-GCM", e);
    }
  }

  private void encryptAndDecrypt(ByteBuffer record, int size) throws GeneralSecurityException {
    // The cipher rejects a nonce that it has just used.
    nonce.putLong(0, nonce.getLong(0) + 1);
    transform(Cipher.ENCRYPT_MODE, record.clear().limit(size));
    transform(Cipher.DECRYPT_MODE, record.clear().limit(size + TAG_BYTES));
  }

  /** In place, as the TLS engine does. */
  private void transform(int mode, ByteBuffer record) throws GeneralSecurityException {
    cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce.array()));
    cipher.updateAAD(new byte[HEADER_BYTES]);
    cipher.doFinal(record, record.duplicate().clear());
  }
}

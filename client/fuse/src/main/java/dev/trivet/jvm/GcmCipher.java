package dev.trivet.jvm;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import javax.crypto.BadPaddingException;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.ShortBufferException;
import org.conscrypt.OpenSSLAeadCipherAES;

/**
 * Conscrypt's AES-GCM without its garbage. For each TLS record in a heap buffer, which is what
 * Netty passes, it would allocate two direct buffers. Only a collection frees those, and at the
 * limit of direct memory the JDK forces a full one.
 *
 * <p>Passing the buffers' arrays is no alternative: JNI would copy all of Netty's pooled array.
 */
final class GcmCipher extends OpenSSLAeadCipherAES.GCM {
  @Override
  protected int engineDoFinal(ByteBuffer input, ByteBuffer output)
      throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
    if (input.isDirect() && output.isDirect()) {
      return super.engineDoFinal(input, output);
    }
    int inputBytes = input.remaining();
    int outputBytes = Math.min(output.remaining(), engineGetOutputSize(inputBytes));
    try (Arena memory = Arena.ofConfined()) {
      ByteBuffer both = memory.allocate((long) inputBytes + outputBytes).asByteBuffer();
      ByteBuffer result = both.slice(inputBytes, outputBytes);
      int count =
          super.engineDoFinal(both.slice(0, inputBytes).put(input.duplicate()).flip(), result);
      input.position(input.limit());
      output.put(result.flip());
      return count;
    }
  }
}

package dev.trivet.jvm;

import java.security.Security;

/** Has this process encrypt, hash and sign with native code, which needs no warm-up. */
public final class NativeCrypto {
  private NativeCrypto() {}

  /**
   * Call it before the process does anything that it must not do twice. If the native library
   * cannot be loaded, this prints a warning, and a JVM without the optimizing compiler starts again
   * with it.
   */
  public static void install() {
    try {
      Security.insertProviderAt(new NativeProvider(), 1);
    } catch (LinkageError | RuntimeException e) {
      // Returns only if there is nothing to change, so the warning is printed once.
      QuickCompiler.maybeRestartWithout();
      System.err.printf(
          "trivet: failed to load the native cryptography library (%s), so encryption and"
              + " checksums are slower; the directory %s must be writable and allow programs to run%n",
          e.toString().lines().findFirst().orElse(""), System.getProperty("java.io.tmpdir"));
    }
  }
}

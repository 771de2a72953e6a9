package dev.trivet.chaos.schedule;

import static java.lang.constant.ConstantDescs.MTD_void;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.constant.ClassDesc;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.pastalab.fray.instrumentation.base.JDKInstrumenterKt;
import org.pastalab.fray.runtime.Runtime;

/**
 * Patches the running JDK's {@code java.base} for Fray. Fray's own plugin links a whole JDK from
 * jmod files, which not every JDK has, and needs a native agent for two callbacks. This needs
 * neither.
 *
 * <p>Only the classes that block are instrumented. Atomics and concurrent maps stay single steps,
 * so the caches that libraries fill on first use do not change a schedule. Therefore a function
 * that is passed to {@code ConcurrentHashMap.compute} must not touch fields of controlled classes.
 */
final class InstrumentedJdk {
  private static final ClassDesc RUNTIME = ClassDesc.of(Runtime.class.getName());

  private static final List<String> BLOCKING =
      List.of(
          "java/lang/Object",
          "java/lang/Thread",
          "java/util/concurrent/locks/\\w+",
          "java/util/concurrent/(CompletableFuture|CountDownLatch|Semaphore|FutureTask)",
          "java/util/concurrent/(ThreadPoolExecutor|\\w+BlockingQueue)");

  /** Fray switches no threads inside these. */
  private static final List<String> UNINTERRUPTED =
      List.of(
          "java/lang/ClassLoader", "java/lang/invoke/MethodHandleNatives", "java/io/PrintStream");

  private InstrumentedJdk() {}

  static void writeTo(Path patch) throws IOException {
    Path base = Path.of(URI.create("jrt:/java.base"));
    String names = String.join("|", BLOCKING) + "|" + String.join("|", UNINTERRUPTED);
    ClassFiles.copy(
        base,
        Pattern.compile("(" + names + ")(\\$.*)?"),
        patch,
        (name, code) ->
            JDKInstrumenterKt.instrumentClass(
                "/java.base/" + name + ".class",
                new ByteArrayInputStream(
                    name.equals("java/lang/Thread") ? withCallbacks(code) : code)));
    ClassFiles.copy(
        Runtime.class, Pattern.compile("org/pastalab/fray/runtime/.*"), patch, (_, code) -> code);
  }

  /** A subclass of {@link Thread} that overrides {@code run} therefore cannot be controlled. */
  private static byte[] withCallbacks(byte[] thread) {
    CodeTransform atStart =
        new CodeTransform() {
          @Override
          public void atStart(CodeBuilder code) {
            code.invokestatic(RUNTIME, "onThreadRun", MTD_void);
          }

          @Override
          public void accept(CodeBuilder code, CodeElement element) {
            code.with(element);
          }
        };
    CodeTransform atReturn =
        (code, element) -> {
          if (element instanceof ReturnInstruction) {
            code.invokestatic(RUNTIME, "onThreadEnd", MTD_void);
          }
          code.with(element);
        };
    return edit(edit(thread, "run", atStart), "exit", atReturn);
  }

  private static byte[] edit(byte[] code, String method, CodeTransform change) {
    ClassFile files = ClassFile.of();
    return files.transformClass(
        files.parse(code),
        ClassTransform.transformingMethodBodies(
            each -> each.methodName().equalsString(method), change));
  }
}

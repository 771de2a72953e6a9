package dev.trivet.replicate.search;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Loads its own copies of Trivet and Ratis. In the code that writes Raft's files, the calls that
 * change a file go to {@link Interceptions}, which also learns when a thread has released a lock.
 * Nothing else is changed.
 */
final class InstrumentingLoader extends ClassLoader {
  private static final Pattern OWN =
      Pattern.compile(
          "dev\\.trivet\\.(?!proto\\.|Ports).*|org\\.apache\\.ratis\\.(?!proto\\.|thirdparty\\.).*");
  private static final Pattern INSTRUMENTED =
      Pattern.compile(
          "dev\\.trivet\\.(store\\.|replicate\\.(?!search\\.)).*|org\\.apache\\.ratis\\..*");

  /** The search holds a thread only where it works on the state of Raft. */
  private static final Pattern PAUSED =
      Pattern.compile(
          "org\\.apache\\.ratis\\.server\\..*|dev\\.trivet\\.replicate\\.(log|transport)\\..*");

  private static final ClassDesc INTERCEPTIONS =
      ClassDesc.of(InstrumentingLoader.class.getPackageName(), "Interceptions");
  private static final Set<String> FILE_CALLS =
      Set.of(
          "Files.move",
          "Files.delete",
          "Files.deleteIfExists",
          "Files.createDirectories",
          "Files.createLink",
          "Files.write",
          "FileChannel.open");

  static {
    registerAsParallelCapable();
  }

  private final ClassFile format;

  InstrumentingLoader() {
    super(InstrumentingLoader.class.getClassLoader());
    format =
        ClassFile.of(
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofResourceParsing(getParent())
                    .cached(ConcurrentHashMap::new)));
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!OWN.matcher(name).matches()) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded == null ? define(name) : loaded;
    }
  }

  private Class<?> define(String name) throws ClassNotFoundException {
    try (InputStream file = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (file == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = file.readAllBytes();
      if (INSTRUMENTED.matcher(name).matches()) {
        bytes = instrument(format.parse(bytes), PAUSED.matcher(name).matches());
      }
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private byte[] instrument(ClassModel type, boolean isPaused) {
    ClassTransform transform =
        (builder, element) -> {
          if (element instanceof MethodModel method
              && method.code().stream()
                  .flatMap(code -> code.elementStream())
                  .anyMatch(each -> isFileCall(each) || isUnlock(each))) {
            String place = type.thisClass().asSymbol().displayName() + "." + method.methodName();
            builder.transformMethod(
                method,
                MethodTransform.transformingCode(
                    (code, each) -> intercept(code, each, isPaused ? place : null)));
          } else {
            builder.with(element);
          }
        };
    return format.transformClass(type, transform);
  }

  private static void intercept(CodeBuilder code, CodeElement element, @Nullable String place) {
    if (element instanceof InvokeInstruction call && isFileCall(call)) {
      code.invokestatic(INTERCEPTIONS, call.name().stringValue(), call.typeSymbol());
      return;
    }
    code.with(element);
    if (place != null && isUnlock(element)) {
      code.loadConstant(place)
          .invokestatic(
              INTERCEPTIONS,
              "afterUnlock",
              MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_String));
    }
  }

  private static boolean isFileCall(CodeElement element) {
    return element instanceof InvokeInstruction call
        && call.owner().asInternalName().startsWith("java/nio/")
        && FILE_CALLS.contains(call.owner().asSymbol().displayName() + "." + call.name());
  }

  private static boolean isUnlock(CodeElement element) {
    return element instanceof MonitorInstruction monitor && monitor.opcode() == Opcode.MONITOREXIT;
  }
}

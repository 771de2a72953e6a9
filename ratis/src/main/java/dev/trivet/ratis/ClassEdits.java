package dev.trivet.ratis;

import static java.lang.classfile.ClassFile.ACC_NATIVE;
import static java.lang.classfile.ClassFile.ACC_PRIVATE;
import static java.lang.classfile.ClassFile.ACC_STATIC;
import static java.lang.classfile.ClassFile.ACC_SYNTHETIC;
import static java.util.Objects.requireNonNull;

import java.lang.classfile.AccessFlags;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** The three changes that the annotations ask for, made to class files in memory. */
final class ClassEdits {
  private final Map<String, byte[]> files;
  private final ClassFile format;

  /** A member of a class of Ratis. */
  private record Target(ClassDesc owner, String name) {
    static Target of(Method annotated, String text) {
      int hash = text.indexOf('#');
      String packageName = annotated.getDeclaringClass().getPackageName();
      return new Target(
          ClassDesc.of(packageName, text.substring(0, hash)), text.substring(hash + 1));
    }

    /** The name of the body that a correction has replaced. */
    String formerName(Method ofCorrection) {
      return name + "$" + ofCorrection.getDeclaringClass().getSimpleName();
    }
  }

  /**
   * @param files the class files by their path, which the edits replace
   * @param loader finds the classes that these refer to
   */
  ClassEdits(Map<String, byte[]> files, ClassLoader loader) {
    this.files = files;
    this.format =
        ClassFile.of(
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofResourceParsing(loader).cached()));
  }

  /** See {@link Replaces}. */
  void replace(Method hook) {
    Target target = Target.of(hook, hook.getAnnotation(Replaces.class).value());
    AtomicInteger found = new AtomicInteger();
    edit(
        target.owner,
        (builder, element) -> {
          if (element instanceof MethodModel method && fits(method, target.name, hook)) {
            found.incrementAndGet();
            int flags = method.flags().flagsMask();
            builder.withMethod(
                target.formerName(hook),
                method.methodTypeSymbol(),
                (flags & ACC_STATIC) | ACC_SYNTHETIC,
                former -> former.with(method.code().orElseThrow()));
            withBody(
                builder,
                method,
                flags,
                code -> {
                  load(code, typeOf(hook).parameterList());
                  call(code, hook).return_(TypeKind.from(hook.getReturnType()));
                });
          } else {
            builder.with(element);
          }
        });
    requireOne(found, hook);
  }

  /** See {@link ReplacesCall}. */
  void replaceCall(Method hook) {
    ReplacesCall site = hook.getAnnotation(ReplacesCall.class);
    Target caller = Target.of(hook, site.in());
    List<ClassDesc> parameters = typeOf(hook).parameterList();
    AtomicInteger found = new AtomicInteger();
    edit(
        caller.owner,
        ClassTransform.transformingMethodBodies(
            method -> method.methodName().equalsString(caller.name),
            (code, element) -> {
              if (element instanceof InvokeInstruction invoke && fits(invoke, site.of(), hook)) {
                found.incrementAndGet();
                load(code, parameters.subList(operands(invoke).size(), parameters.size()));
                call(code, hook);
              } else {
                code.with(element);
              }
            }));
    requireOne(found, hook);
  }

  /** See {@link Accesses}. */
  void access(Method stub) {
    Target target = Target.of(stub, stub.getAnnotation(Accesses.class).value());
    Consumer<CodeBuilder> use = open(target, stub);
    edit(
        describe(stub.getDeclaringClass()),
        (builder, element) -> {
          if (element instanceof MethodModel method && fits(method, stub.getName(), stub)) {
            int flags = method.flags().flagsMask() & ~ACC_NATIVE;
            withBody(
                builder,
                method,
                flags,
                code -> {
                  use.accept(code);
                  code.return_(TypeKind.from(stub.getReturnType()));
                });
          } else {
            builder.with(element);
          }
        });
  }

  /** Opens a member to its package, and returns the code that uses it. */
  private Consumer<CodeBuilder> open(Target target, Method stub) {
    ClassModel owner = parse(target.owner);
    for (String name : List.of(target.formerName(stub), target.name)) {
      for (MethodModel method : owner.methods()) {
        if (fits(method, name, stub)) {
          edit(
              target.owner,
              ClassTransform.transformingMethods(
                  each -> fits(each, name, stub),
                  (builder, element) -> {
                    if (element instanceof AccessFlags flags) {
                      builder.withFlags(flags.flagsMask() & ~ACC_PRIVATE);
                    } else {
                      builder.with(element);
                    }
                  }));
          Opcode opcode = isStatic(method) ? Opcode.INVOKESTATIC : Opcode.INVOKEVIRTUAL;
          return code -> {
            load(code, typeOf(stub).parameterList());
            code.invoke(opcode, target.owner, name, method.methodTypeSymbol(), false);
          };
        }
      }
    }
    return openField(target, stub);
  }

  private Consumer<CodeBuilder> openField(Target target, Method stub) {
    ClassDesc type = describe(stub.getReturnType());
    AtomicInteger found = new AtomicInteger();
    edit(
        target.owner,
        (builder, element) -> {
          if (element instanceof FieldModel field
              && field.fieldName().equalsString(target.name)
              && field.fieldTypeSymbol().equals(type)) {
            found.incrementAndGet();
            builder.withField(target.name, type, field.flags().flagsMask() & ~ACC_PRIVATE);
          } else {
            builder.with(element);
          }
        });
    requireOne(found, stub);
    return code -> code.aload(0).checkcast(target.owner).getfield(target.owner, target.name, type);
  }

  /** Whether a static method has the signature of another, with any receiver as a parameter. */
  private static boolean fits(MethodModel method, String name, Method own) {
    MethodTypeDesc type = method.methodTypeSymbol();
    if (!isStatic(method)) {
      type = type.insertParameterTypes(0, method.parent().orElseThrow().thisClass().asSymbol());
    }
    return method.methodName().equalsString(name) && type.equals(typeOf(own));
  }

  private static boolean fits(InvokeInstruction invoke, String name, Method hook) {
    List<ClassDesc> operands = operands(invoke);
    return invoke.name().equalsString(name)
        && invoke.typeSymbol().returnType().equals(typeOf(hook).returnType())
        && typeOf(hook).parameterList().stream().limit(operands.size()).toList().equals(operands);
  }

  private static List<ClassDesc> operands(InvokeInstruction invoke) {
    MethodTypeDesc type = invoke.typeSymbol();
    return invoke.opcode() == Opcode.INVOKESTATIC
        ? type.parameterList()
        : type.insertParameterTypes(0, invoke.owner().asSymbol()).parameterList();
  }

  private static boolean isStatic(MethodModel method) {
    return method.flags().has(AccessFlag.STATIC);
  }

  /** Declares a method again, with its attributes and another body. */
  private static void withBody(
      ClassBuilder owner, MethodModel method, int flags, Consumer<CodeBuilder> body) {
    owner.withMethod(
        method.methodName(),
        method.methodType(),
        flags,
        builder -> {
          method
              .elementStream()
              .filter(element -> !(element instanceof CodeModel || element instanceof AccessFlags))
              .forEach(builder);
          builder.withCode(body);
        });
  }

  /** Pushes the first local variables, which are the receiver and the parameters. */
  private static void load(CodeBuilder code, List<ClassDesc> types) {
    int slot = 0;
    for (ClassDesc type : types) {
      TypeKind kind = TypeKind.from(type);
      code.loadLocal(kind, slot);
      slot += kind.slotSize();
    }
  }

  private static CodeBuilder call(CodeBuilder code, Method hook) {
    return code.invokestatic(describe(hook.getDeclaringClass()), hook.getName(), typeOf(hook));
  }

  private static MethodTypeDesc typeOf(Method method) {
    return MethodType.methodType(method.getReturnType(), method.getParameterTypes())
        .describeConstable()
        .orElseThrow();
  }

  private static ClassDesc describe(Class<?> type) {
    return type.describeConstable().orElseThrow();
  }

  private static void requireOne(AtomicInteger found, Method method) {
    if (found.get() != 1) {
      throw new IllegalStateException(
          "%s has %d targets in this version of Ratis; see docs/design/ratis.md"
              .formatted(method, found.get()));
    }
  }

  private void edit(ClassDesc owner, ClassTransform transform) {
    files.put(pathOf(owner), format.transformClass(parse(owner), transform));
  }

  private ClassModel parse(ClassDesc owner) {
    return format.parse(requireNonNull(files.get(pathOf(owner)), () -> "Ratis lacks " + owner));
  }

  private static String pathOf(ClassDesc type) {
    return type.packageName().replace('.', '/') + "/" + type.displayName() + ".class";
  }
}

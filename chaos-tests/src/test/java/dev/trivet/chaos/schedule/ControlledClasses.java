package dev.trivet.chaos.schedule;

import static java.lang.classfile.ClassFile.ACC_FINAL;
import static java.lang.classfile.ClassFile.ACC_VOLATILE;

import dev.trivet.api.volumes.SharedMountsService;
import dev.trivet.chaos.schedule.mounts.Scenario;
import dev.trivet.client.internal.session.SessionConnection;
import dev.trivet.files.VolumeFiles;
import java.io.IOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.FieldModel;
import java.lang.classfile.FieldTransform;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.pastalab.fray.instrumentation.base.ApplicationCodeTransformer;

/**
 * The classes whose monitors, timeouts and clock Fray controls. A class must be listed here if it
 * reads the time, or waits or calls one of these while it holds a monitor.
 */
final class ControlledClasses {
  /** Arrays, and the classes of libraries that are not controlled themselves. */
  private static final Pattern MUTABLE_TYPES =
      Pattern.compile(
          "\\[.*|L(java/util/(?!function|concurrent/locks)|java/nio|com/google/common).*");

  private static final ClassDesc TIME_UNIT = ClassDesc.of(TimeUnit.class.getName());

  private ControlledClasses() {}

  static void writeTo(Path target) throws IOException {
    ClassFiles.copy(
        VolumeFiles.class, Pattern.compile("dev/.*"), target, ControlledClasses::preemptible);
    ClassFiles.copy(
        SharedMountsService.class,
        Pattern.compile(
            ".*/(SharedMountsService|AcknowledgementRelay|MountSignals|LeaderLocks)(\\$.*)?"),
        target,
        ControlledClasses::instrument);
    ClassFiles.copy(
        SharedMountsService.class,
        Pattern.compile(".*/(ServedSession|FeedSubscription)(\\$.*)?"),
        target,
        ControlledClasses::preemptible);
    ClassFiles.copy(
        SessionConnection.class,
        Pattern.compile(".*/SessionConnection(\\$.*)?"),
        target,
        ControlledClasses::preemptible);
    ClassFiles.copy(
        Scenario.class,
        Pattern.compile("dev/trivet/chaos/schedule/mounts/.*"),
        target,
        ControlledClasses::instrument);
  }

  /**
   * Fray switches threads only at volatile fields, so a missing lock would have no effect. It can
   * switch at all fields instead, but most are final, and runs then take much longer. So this makes
   * the fields volatile that can change, or that refer to a collection or buffer that can.
   */
  static byte[] preemptible(String name, byte[] code) {
    ClassFile files = ClassFile.of();
    ClassModel model = files.parse(code);
    if (model.findAttribute(Attributes.record()).isPresent()) {
      return instrument(name, code);
    }
    ClassTransform marking =
        (type, element) -> {
          if (element instanceof FieldModel field && isShared(field)) {
            int flags = (field.flags().flagsMask() & ~ACC_FINAL) | ACC_VOLATILE;
            type.transformField(field, FieldTransform.endHandler(each -> each.withFlags(flags)));
          } else {
            type.with(element);
          }
        };
    ClassTransform sleeping = ClassTransform.transformingMethodBodies(ControlledClasses::sleeping);
    return instrument(name, files.transformClass(model, marking.andThen(sleeping)));
  }

  /** Fray misses a sleep inside a library, which would take real time and no virtual time. */
  private static void sleeping(CodeBuilder code, CodeElement element) {
    if (element instanceof InvokeInstruction call
        && call.name().equalsString("sleepUninterruptibly")) {
      code.invokestatic(ClassDesc.of(Run.class.getName()), "sleep", call.typeSymbol());
    } else if (element instanceof InvokeInstruction call
        && call.owner().asSymbol().equals(TIME_UNIT)
        && call.name().equalsString("sleep")) {
      MethodTypeDesc type = call.typeSymbol().insertParameterTypes(0, TIME_UNIT);
      code.invokestatic(ClassDesc.of(Run.class.getName()), "sleep", type);
    } else {
      code.with(element);
    }
  }

  private static boolean isShared(FieldModel field) {
    return !field.flags().has(AccessFlag.FINAL)
        || (!field.flags().has(AccessFlag.STATIC)
            && MUTABLE_TYPES.matcher(field.fieldType().stringValue()).matches());
  }

  @SuppressWarnings("ReferenceEquality") // Fray reports a failure by returning its argument.
  private static byte[] instrument(String name, byte[] code) {
    byte[] changed = new ApplicationCodeTransformer().transform(null, name, null, null, code);
    if (changed == code) {
      throw new IllegalStateException("Fray cannot instrument " + name);
    }
    return changed;
  }
}

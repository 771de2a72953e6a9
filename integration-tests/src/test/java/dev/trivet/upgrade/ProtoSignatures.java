package dev.trivet.upgrade;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * Describes the generated classes by the definitions that they come from: one line for each field,
 * constant and RPC. That is much shorter than their methods, and also covers the wire format.
 */
final class ProtoSignatures {
  private final Signatures signatures = new Signatures();

  private ProtoSignatures() {}

  /** Describes all that was generated with these top-level classes. */
  static Signatures of(List<Class<?>> generated) throws ReflectiveOperationException {
    ProtoSignatures all = new ProtoSignatures();
    for (Class<?> type : generated) {
      if (Arrays.stream(type.getMethods())
          .anyMatch(each -> each.getReturnType() == FileDescriptor.class)) {
        all.addFile(
            type,
            (FileDescriptor) Objects.requireNonNull(type.getMethod("getDescriptor").invoke(null)));
      }
    }
    return all.signatures;
  }

  private void addFile(Class<?> outer, FileDescriptor file) {
    add(outer.getName(), "(file " + file.getName() + ")");
    String javaPackage = outer.getPackageName() + ".";
    String scope = file.getOptions().getJavaMultipleFiles() ? javaPackage : outer.getName() + "$";
    file.getMessageTypes().forEach(message -> addMessage(scope, message));
    file.getEnumTypes().forEach(constants -> addEnum(scope, constants));
    file.getServices().forEach(service -> addService(javaPackage, service));
  }

  private void addMessage(String scope, Descriptor message) {
    String type = scope + message.getName();
    add(type, "(message " + message.getFullName() + ")");
    for (FieldDescriptor field : message.getFields()) {
      OneofDescriptor oneof = field.getRealContainingOneof();
      add(
          type,
          "%s = %d: %s%s"
              .formatted(
                  field.getName(),
                  field.getNumber(),
                  typeOf(field),
                  oneof == null ? "" : " in " + oneof.getName()));
    }
    message.getNestedTypes().stream()
        .filter(nested -> !nested.getOptions().getMapEntry())
        .forEach(nested -> addMessage(type + "$", nested));
    message.getEnumTypes().forEach(constants -> addEnum(type + "$", constants));
  }

  private void addEnum(String scope, EnumDescriptor constants) {
    String type = scope + constants.getName();
    add(type, "(enum " + constants.getFullName() + ")");
    constants.getValues().forEach(value -> add(type, value.getName() + " = " + value.getNumber()));
  }

  private void addService(String javaPackage, ServiceDescriptor service) {
    String type = javaPackage + service.getName() + "Grpc";
    add(type, "(service " + service.getFullName() + ")");
    for (MethodDescriptor method : service.getMethods()) {
      add(
          type,
          "%s(%s%s): %s%s"
              .formatted(
                  method.getName(),
                  method.isClientStreaming() ? "stream " : "",
                  method.getInputType().getFullName(),
                  method.isServerStreaming() ? "stream " : "",
                  method.getOutputType().getFullName()));
    }
  }

  private static String typeOf(FieldDescriptor field) {
    if (field.isMapField()) {
      List<FieldDescriptor> entry = field.getMessageType().getFields();
      return "map<" + typeOf(entry.getFirst()) + ", " + typeOf(entry.getLast()) + ">";
    }
    String element =
        switch (field.getJavaType()) {
          case MESSAGE -> field.getMessageType().getFullName();
          case ENUM -> field.getEnumType().getFullName();
          default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
    if (field.isRepeated()) {
      return "repeated " + element;
    }
    return field.toProto().getProto3Optional() ? "optional " + element : element;
  }

  private void add(String type, String line) {
    signatures.add(type, List.of(line));
  }
}

package dev.trivet.upgrade;

import static java.util.stream.Collectors.joining;

import com.google.common.reflect.TypeToken;
import dev.trivet.internal.Internal;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What programs can use of one class, as lines of text:
 *
 * <pre>
 * (class) [final]
 * (extends AutoCloseable)
 * LIMIT: int [static final]
 * get(String, long): List&lt;client.Query&gt;
 * new(String) [protected]
 * </pre>
 *
 * A line is public unless it says otherwise. Names omit {@code dev.trivet}, {@code java.lang} and
 * {@code java.util}, and a type variable is written as its erasure.
 */
final class ClassSignatures {
  private static final Pattern OMITTED =
      Pattern.compile("^(dev\\.trivet\\.|java\\.(lang|util)\\.(?=[A-Z]))");

  private final Class<?> type;
  private final Predicate<Class<?>> isInternal;

  /** The type and all its supertypes; a class comes before its superclass and any interface. */
  private final List<Class<?>> hierarchy;

  private final boolean isExtensible;

  /** The modifiers of all that the type has, even if it is inherited or internal, by signature. */
  private final Map<String, List<String>> offered = new HashMap<>();

  private final Set<String> api = new TreeSet<>();

  ClassSignatures(Class<?> type, Predicate<Class<?>> isInternal) {
    this.type = type;
    this.isInternal = isInternal;
    this.hierarchy =
        TypeToken.of(type).getTypes().rawTypes().stream()
            .<Class<?>>map(each -> each)
            .sorted(Comparator.comparing(Class::isInterface))
            .toList();
    this.isExtensible =
        !type.isSealed()
            && !Modifier.isFinal(type.getModifiers())
            && (type.isInterface()
                || Stream.of(type.getDeclaredConstructors())
                    .anyMatch(constructor -> isVisible(constructor.getModifiers())));
    addTypes();
    addMembers();
  }

  static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  /** The name of a class in a signature. */
  static String shortName(Class<?> type) {
    return OMITTED.matcher(type.getTypeName()).replaceFirst("");
  }

  /**
   * The lines that a release of this class would promise. They leave out internal members, and what
   * follows from the lines of a supertype.
   */
  Set<String> api() {
    return api;
  }

  /** The changes that can break a program that was compiled against these lines. */
  List<String> breaks(Set<String> promised) {
    List<String> breaks = new ArrayList<>();
    Set<String> signatures = new TreeSet<>();
    for (String line : promised) {
      int split = line.indexOf(" [");
      String signature = split < 0 ? line : line.substring(0, split);
      List<String> before =
          split < 0 ? List.of() : List.of(line.substring(split + 2, line.length() - 1).split(" "));
      List<String> now = offered.get(signature);
      signatures.add(signature);
      if (now == null) {
        breaks.add(line + " is gone");
      } else if (!before.containsAll(now) || before.contains("static") != now.contains("static")) {
        breaks.add(line + " is now " + now);
      }
    }
    offered.forEach(
        (signature, now) -> {
          if (now.contains("abstract") && !signatures.contains(signature)) {
            breaks.add(signature + " is new and abstract");
          }
        });
    return breaks;
  }

  private void addTypes() {
    List<String> modifiers = access(type.getModifiers());
    String kind = type.isEnum() ? "enum" : type.isRecord() ? "record" : "class";
    if (type.isInterface()) {
      kind = type.isAnnotation() ? "annotation" : "interface";
    }
    if (kind.equals("class")) {
      addIf(modifiers, "static", Modifier.isStatic(type.getModifiers()));
      addIf(modifiers, "abstract", Modifier.isAbstract(type.getModifiers()));
      addIf(modifiers, "final", Modifier.isFinal(type.getModifiers()));
    }
    addIf(modifiers, "sealed", type.isSealed() && !type.isEnum());
    add("(" + kind + ")", modifiers, true);

    Class<?> implied = type.isEnum() ? Enum.class : type.isRecord() ? Record.class : Object.class;
    for (Class<?> parent : hierarchy.subList(1, hierarchy.size())) {
      add(
          "(extends " + shortName(parent) + ")",
          List.of(),
          isApi(parent) && !parent.isAssignableFrom(implied));
    }
  }

  private void addMembers() {
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (isVisible(constructor.getModifiers())) {
        add(
            "new(" + names(constructor.getGenericParameterTypes()) + ")",
            access(constructor.getModifiers()),
            isOwnApi(constructor));
      }
    }
    for (Class<?> owner : hierarchy) {
      for (Field field : owner.getDeclaredFields()) {
        if (isVisible(field.getModifiers())) {
          addField(field);
        }
      }
      for (Method method : owner.getDeclaredMethods()) {
        int flags = method.getModifiers();
        boolean isInherited = owner == type || !owner.isInterface() || !Modifier.isStatic(flags);
        if (isInherited && !method.isSynthetic() && (isVisible(flags) || isAbstract(method))) {
          addMethod(method);
        }
      }
    }
  }

  private void addField(Field field) {
    if (field.isEnumConstant()) {
      add(field.getName(), List.of(), isOwnApi(field));
      return;
    }
    List<String> modifiers = access(field.getModifiers());
    addIf(modifiers, "static", Modifier.isStatic(field.getModifiers()));
    addIf(modifiers, "final", Modifier.isFinal(field.getModifiers()));
    add(field.getName() + ": " + name(field.getGenericType()), modifiers, isOwnApi(field));
  }

  private void addMethod(Method method) {
    List<String> modifiers = access(method.getModifiers());
    addIf(modifiers, "static", Modifier.isStatic(method.getModifiers()));
    addIf(modifiers, "abstract", isAbstract(method));
    addIf(modifiers, "final", isExtensible && Modifier.isFinal(method.getModifiers()));
    add(
        signature(method),
        modifiers,
        isAbstract(method) || (isOwnApi(method) && !isImplied(method)));
  }

  /** The first of equal signatures counts, because it overrides or hides the others. */
  private void add(String signature, List<String> modifiers, boolean isApi) {
    if (offered.putIfAbsent(signature, modifiers) == null && isApi) {
      api.add(
          modifiers.isEmpty() ? signature : signature + " [" + String.join(" ", modifiers) + "]");
    }
  }

  /** Whether a program's subclass of this type has to implement the method. */
  private boolean isAbstract(Method method) {
    if (!isExtensible || !Modifier.isAbstract(method.getModifiers())) {
      return false;
    }
    return hierarchy.stream()
        .filter(other -> other != method.getDeclaringClass())
        .filter(
            other ->
                method.getDeclaringClass().isAssignableFrom(other)
                    || (method.getDeclaringClass().isInterface() && !other.isInterface()))
        .flatMap(other -> Stream.of(other.getDeclaredMethods()))
        .noneMatch(
            other ->
                !Modifier.isAbstract(other.getModifiers())
                    && other.getName().equals(method.getName())
                    && Arrays.equals(other.getParameterTypes(), method.getParameterTypes()));
  }

  /** Whether the method would exist even if this type's source did not declare it. */
  private boolean isImplied(Method method) {
    String signature = signature(method);
    if (Modifier.isStatic(method.getModifiers())) {
      return type.isEnum()
          && (signature.startsWith("values():") || signature.startsWith("valueOf(String):"));
    }
    return !isExtensible
        && hierarchy.stream()
            .filter(parent -> parent != type && isApi(parent))
            .flatMap(parent -> Stream.of(parent.getDeclaredMethods()))
            .filter(other -> other.getName().equals(method.getName()))
            .anyMatch(
                other ->
                    access(other.getModifiers()).equals(access(method.getModifiers()))
                        && signature(other).equals(signature));
  }

  /** The members of a package-private supertype can be used through this type. */
  private <M extends Member & AnnotatedElement> boolean isOwnApi(M member) {
    Class<?> owner = member.getDeclaringClass();
    return !member.isAnnotationPresent(Internal.class)
        && (owner == type || (isOurs(owner) && !isVisible(owner.getModifiers())));
  }

  private boolean isApi(Class<?> other) {
    return isVisible(other.getModifiers()) && !(isOurs(other) && isInternal.test(other));
  }

  private static boolean isOurs(Class<?> other) {
    return other.getName().startsWith("dev.trivet.");
  }

  private static List<String> access(int flags) {
    List<String> modifiers = new ArrayList<>();
    addIf(modifiers, "protected", Modifier.isProtected(flags));
    addIf(modifiers, "hidden", !isVisible(flags));
    return modifiers;
  }

  private static void addIf(List<String> modifiers, String modifier, boolean applies) {
    if (applies) {
      modifiers.add(modifier);
    }
  }

  private static String signature(Method method) {
    String call = method.getName() + "(" + names(method.getGenericParameterTypes()) + ")";
    return call + ": " + name(method.getGenericReturnType());
  }

  private static String names(Type[] types) {
    return Stream.of(types).map(ClassSignatures::name).collect(joining(", "));
  }

  private static String name(Type type) {
    return switch (type) {
      case ParameterizedType generic ->
          name(generic.getRawType()) + "<" + names(generic.getActualTypeArguments()) + ">";
      case GenericArrayType array -> name(array.getGenericComponentType()) + "[]";
      case WildcardType wildcard when wildcard.getLowerBounds().length > 0 ->
          "? super " + names(wildcard.getLowerBounds());
      case WildcardType wildcard -> "? extends " + names(wildcard.getUpperBounds());
      case TypeVariable<?> variable -> name(TypeToken.of(variable).getRawType());
      default -> shortName((Class<?>) type);
    };
  }
}

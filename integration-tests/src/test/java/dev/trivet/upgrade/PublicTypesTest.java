package dev.trivet.upgrade;

import static dev.trivet.upgrade.PublicTypes.RELEASED;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * The releases' signatures keep working, and nothing becomes API by accident. With {@code
 * -Dtrivet.signatures.release=VERSION}, this also writes the list of a new release.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PublicTypesTest {
  private static final Pattern NAME = Pattern.compile("[\\w.$]+");

  private final Signatures next = Signatures.read(List.of(PublicTypes.NEXT));

  /** The public types that are neither generated nor internal, by name. */
  private final Map<String, ClassSignatures> types = new HashMap<>();

  private final List<Class<?>> internalTypes = new ArrayList<>();
  private final Signatures api = new Signatures();
  private final Signatures generated = new Signatures();

  @BeforeAll
  void describeTheBuild() throws IOException, ReflectiveOperationException {
    for (Path module : PublicTypes.modules()) {
      PublicTypes.classesOf(module).stream()
          .flatMap(PublicTypes::visibleIn)
          .forEach(this::describe);
    }
    List<Class<?>> messages = PublicTypes.generated();
    generated.addAll(ProtoSignatures.of(messages));
    messages.stream()
        .filter(type -> type.getName().contains(".internal."))
        .flatMap(PublicTypes::visibleIn)
        .forEach(internalTypes::add);
  }

  @Test
  void everyReleaseHasItsList() {
    assertThat(Release.values())
        .allSatisfy(release -> assertThat(PublicTypes.listOf(release.version)).isNotEmptyFile());
  }

  @Test
  void everyReleasedSignatureStillWorks() {
    Signatures broken = new Signatures();
    Signatures notGenerated = RELEASED.without(generated);
    for (String name : notGenerated.types()) {
      ClassSignatures type = types.get(name);
      broken.add(
          name,
          type != null
              ? type.breaks(RELEASED.of(name))
              : notGenerated.of(name).stream().map(line -> line + " is gone").toList());
    }

    assertNone(broken, "restore these; a new method of a released interface needs a default");
  }

  @Test
  void aNewSignatureIsListedAsApiOrInternal() throws IOException {
    assertNone(
        api.without(RELEASED).without(next),
        "mark these @Internal, or if they are API for ever, copy them to " + PublicTypes.NEXT);
    assertNone(next.without(api), "the build lacks these, which are in " + PublicTypes.NEXT);

    String version = System.getProperty("trivet.signatures.release");
    if (version != null) {
      release(version);
    }
  }

  @Test
  void noNewApiMentionsAnInternalType() {
    Set<String> internal = internalTypes.stream().map(ClassSignatures::shortName).collect(toSet());
    Signatures added = api.without(RELEASED);
    Signatures leaks = new Signatures();
    for (String name : added.types()) {
      leaks.add(
          name,
          added.of(name).stream()
              .filter(
                  line ->
                      NAME.matcher(line)
                          .results()
                          .map(MatchResult::group)
                          .anyMatch(internal::contains))
              .toList());
    }

    assertThat(internal).contains("internal.Internal");
    assertNone(leaks, "mark these @Internal, or they will freeze the name of an internal type");
  }

  /** The module path rejects a package that is in two jars. */
  @Test
  void namedModulesShareNoPackage() throws IOException, ClassNotFoundException {
    List<String> packages = new ArrayList<>();
    for (Path module : PublicTypes.modules()) {
      if (Files.readString(module.resolve("pom.xml")).contains("Automatic-Module-Name")) {
        PublicTypes.classesOf(module).stream()
            .map(Class::getPackageName)
            .distinct()
            .forEach(packages::add);
      }
    }

    assertThat(packages).contains("dev.trivet.client").doesNotHaveDuplicates();
  }

  private void describe(Class<?> type) {
    if (PublicTypes.isInternal(type)) {
      internalTypes.add(type);
    } else {
      ClassSignatures signatures = new ClassSignatures(type, PublicTypes::isInternal);
      types.put(type.getName(), signatures);
      api.add(type.getName(), signatures.api());
    }
  }

  /** Moves the lines of the next release to a list of its own, with the new generated ones. */
  private void release(String version) throws IOException {
    Signatures added = generated.without(RELEASED);
    added.addAll(api.without(RELEASED));
    Files.writeString(
        PublicTypes.listOf(version),
        "# What %s added. Never edit this file.\n%s".formatted(version, added),
        CREATE_NEW);
    Files.write(
        PublicTypes.NEXT,
        Files.readAllLines(PublicTypes.NEXT).stream()
            .takeWhile(line -> line.startsWith("#"))
            .toList());
  }

  private static void assertNone(Signatures found, String advice) {
    assertThat(found.types()).withFailMessage("%s:%n%s", advice, found).isEmpty();
  }
}

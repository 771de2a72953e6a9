package dev.trivet;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The rules that span modules. The server's layers are checked by {@code LayeringTest}. */
@AnalyzeClasses(
    packages = "dev.trivet",
    importOptions = {ImportOption.DoNotIncludeTests.class, ArchitectureTest.Handwritten.class})
final class ArchitectureTest {
  private static final int MAX_CLASSES_PER_PACKAGE = 42;

  @ArchTest
  static final ArchRule packagesHaveNoCycles =
      slices()
          .matching("dev.trivet.(**)")
          .should()
          .beFreeOfCycles()
          // TrivetClient.lock() and election() return the recipes that are built on it.
          .ignoreDependency(
              describe("TrivetClient", type -> type.getSimpleName().equals("TrivetClient")),
              resideInAPackage("dev.trivet.locks"));

  @ArchTest
  static final ArchRule onlyPublishedLibrariesHaveInternalPackages =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "dev.trivet.client..", "dev.trivet.nio..", "dev.trivet.testcontainers..")
          .should()
          .resideInAPackage("..internal..")
          .because("elsewhere nothing is API, and a package is named by its job");

  @ArchTest
  static final ArchRule replicateIsUsedThroughItsApi =
      noClasses()
          .that()
          .resideOutsideOfPackages("dev.trivet.replicate..", "dev.trivet.chaos..")
          .should()
          .dependOnClassesThat(
              describe(
                  "are internal to replicate",
                  type ->
                      type.getPackageName().startsWith("dev.trivet.replicate.")
                          && !Set.of("Replica", "RaftFiles", "OfflineLog", "Replay")
                              .contains(type.getSimpleName())));

  @ArchTest
  static final ArchRule onlyTaskLogsAsksTheLogBroker =
      noClasses()
          .that()
          .doNotHaveSimpleName("TaskLogs")
          .should()
          .callMethod(SwarmApi.class, "log", Task.class, int.class)
          .because("swarm's log broker can lose a healthy server");

  @ArchTest
  static final ArchRule privateMembersOfLibrariesAreUsedInOnePackage =
      noClasses()
          .that()
          .resideOutsideOfPackage("dev.trivet.api.port.grpc")
          .should()
          .callMethodWhere(
              describe("setAccessible", call -> call.getName().equals("setAccessible")))
          .orShould()
          .dependOnClassesThat()
          .haveNameMatching("io\\.grpc\\.(internal\\..*|(.*\\.)?Internal.*)")
          .because("it checks gRPC's version at startup, and the module ratis corrects Ratis");

  @ArchTest
  static final ArchRule onlyTheKernelPackageOfTheMountCallsNativeCode =
      noClasses()
          .that()
          .resideInAnyPackage(
              "dev.trivet.mount..", "dev.trivet.files..", "dev.trivet.driver..", "dev.trivet.cli..")
          .and()
          .resideOutsideOfPackage("dev.trivet.mount.kernel")
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName("dev.trivet.common.Libc");

  @ArchTest
  static void packagesStaySmall(JavaClasses classes) {
    Map<String, Long> sizes =
        classes.stream()
            .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
            .collect(groupingBy(JavaClass::getPackageName, counting()));

    assertThat(sizes.entrySet())
        .isNotEmpty()
        .filteredOn(size -> size.getValue() > MAX_CLASSES_PER_PACKAGE)
        .isEmpty();
  }

  /** Reads the sources, because the compiler inlines constants. */
  @Test
  void onlyTheReplayKnowsTheFeatureLevelsBelowTheServedOne() throws IOException {
    Pattern oldLevel =
        Pattern.compile(
            "FeatureLevel\\.(?!HIGHEST|VERSION_0_[7-9])[A-Z]"
                + "|(LEVEL|[lL]evel(\\(\\)|\\.getAsInt\\(\\))?|FeatureLevel\\.in\\(\\w+\\))"
                + "\\s*([<>!=]=|[<>]|(?<=_LEVEL )=)\\s*[0-9]\\b");
    Map<Path, String> found = new TreeMap<>();
    int sources = 0;
    for (Path file : MoreFiles.fileTraverser().breadthFirst(Path.of(".."))) {
      String name = file.toString();
      if (name.matches(".*/src/main/.*\\.(java|js)")
          && !name.matches(".*/(target|trivet/state|trivet/store)/.*")) {
        sources++;
        oldLevel
            .matcher(Files.readString(file))
            .results()
            .forEach(each -> found.put(file, each.group()));
      }
    }

    assertThat(sources).isGreaterThan(1000);
    assertThat(found).as("use ServedLevel, or delete the path for older clusters").isEmpty();
  }

  /** Leaves out generated code, and the fixtures in other modules' test jars. */
  static final class Handwritten implements ImportOption {
    @Override
    public boolean includes(com.tngtech.archunit.core.importer.Location location) {
      return !location.contains("/dev/trivet/proto/") && !location.contains("-tests.jar");
    }
  }
}

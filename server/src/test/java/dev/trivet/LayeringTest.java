package dev.trivet;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;

/** The layers of docs/design/architecture.md. A broken rule prints its reason. */
@AnalyzeClasses(
    packages = "dev.trivet",
    importOptions = {ImportOption.DoNotIncludeTests.class, LayeringTest.Handwritten.class})
final class LayeringTest {
  @ArchTest static final ArchTests scheduling = ArchTests.in(SchedulingRules.class);

  @ArchTest
  static final ArchRule dependenciesPointDownTheLayers =
      layeredArchitecture()
          .consideringOnlyDependenciesInAnyPackage("dev.trivet..")
          .layer("node")
          .definedBy("dev.trivet.node..")
          .layer("api")
          .definedBy("dev.trivet.api..")
          .layer("watch")
          .definedBy("dev.trivet.watch..")
          .layer("lessor")
          .definedBy("dev.trivet.lessor..", "dev.trivet.filelocks..")
          .layer("cleaner")
          .definedBy("dev.trivet.cleaner..")
          .layer("layout")
          .definedBy("dev.trivet.layout..")
          .layer("journal")
          .definedBy("dev.trivet.journal..")
          .layer("extents")
          .definedBy("dev.trivet.extents..")
          .layer("replicate")
          .definedBy("dev.trivet.replicate..")
          .layer("state")
          .definedBy("dev.trivet.state..")
          .layer("store")
          .definedBy("dev.trivet.store..")
          .layer("peer")
          .definedBy("dev.trivet.peer..")
          .whereLayer("node")
          .mayNotBeAccessedByAnyLayer()
          .whereLayer("api")
          .mayOnlyBeAccessedByLayers("node")
          .whereLayer("watch")
          .mayOnlyBeAccessedByLayers("api", "node")
          .whereLayer("lessor")
          .mayOnlyBeAccessedByLayers("api", "node")
          .whereLayer("cleaner")
          .mayOnlyBeAccessedByLayers("node")
          .whereLayer("layout")
          .mayOnlyBeAccessedByLayers("api", "node")
          .whereLayer("journal")
          .mayOnlyBeAccessedByLayers("api", "node")
          .whereLayer("extents")
          .mayOnlyBeAccessedByLayers("api", "cleaner", "node")
          .whereLayer("replicate")
          .mayOnlyBeAccessedByLayers(
              "api", "watch", "lessor", "cleaner", "journal", "extents", "node")
          .whereLayer("state")
          .mayOnlyBeAccessedByLayers(
              "api",
              "watch",
              "lessor",
              "cleaner",
              "layout",
              "journal",
              "extents",
              "replicate",
              "node")
          .whereLayer("store")
          .mayOnlyBeAccessedByLayers(
              "api",
              "watch",
              "lessor",
              "cleaner",
              "layout",
              "journal",
              "extents",
              "replicate",
              "state",
              "node")
          .whereLayer("peer")
          .mayOnlyBeAccessedByLayers("api", "lessor", "journal", "extents", "replicate", "node")
          .because("a layer that knows the one above it can neither be tested nor replaced alone");

  @ArchTest
  static final ArchRule onlyReplicateKnowsRatis =
      noClasses()
          .that()
          .resideOutsideOfPackages("dev.trivet.replicate..", "dev.trivet.ratis")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.ratis..")
          .because("one package wraps the consensus library and handles its pitfalls");

  @ArchTest
  static final ArchRule onlyStoreKnowsRocksDb =
      noClasses()
          .that()
          .resideOutsideOfPackage("dev.trivet.store..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.rocksdb..")
          .because("native handles are owned in one place");

  @ArchTest
  static final ArchRule stateIsDeterministic =
      noClasses()
          .that()
          .resideInAnyPackage("dev.trivet.state..", "dev.trivet.posix")
          .should()
          .dependOnClassesThat()
          .haveNameMatching(
              "java\\.util\\.(Random|SplittableRandom|UUID|Timer.*)|java\\.util\\.concurrent\\..*|java\\.util\\.random\\..*"
                  + "|java\\.lang\\.(Thread|Process.*)|java\\.time\\.(Clock|Instant|LocalDate.*|ZonedDateTime)"
                  + "|java\\.security\\.SecureRandom|java\\.net\\..*|java\\.nio\\.file\\..*|java\\.io\\.File.*|io\\.grpc\\..*|io\\.netty\\..*")
          .orShould()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethod(System.class, "getenv", String.class)
          .orShould()
          .callMethod(System.class, "getProperty", String.class)
          .because("the same log must make the same rows on every node");

  /** Leaves out the generated messages, whose import would take most of this test's time. */
  static final class Handwritten implements ImportOption {
    @Override
    public boolean includes(Location location) {
      return !location.contains("/dev/trivet/proto/");
    }
  }
}

package dev.trivet.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import org.junit.jupiter.api.Tag;

/**
 * A virtual thread that waits for another thread to initialize a class pins its carrier (JDK 25).
 * On two CPUs, two such threads are enough for a lock to pass to a virtual thread that cannot run.
 * An initializer on a platform thread that needs the same lock then deadlocks.
 */
@AnalyzeClasses(
    packages = {
      "dev.trivet.client",
      "dev.trivet.locks",
      "dev.trivet.mount",
      "dev.trivet.driver.docker"
    },
    importOptions = ImportOption.DoNotIncludeTests.class)
@Tag("slow")
final class StaticInitializersTest {
  @ArchTest
  static final ArchRule noInitializerWantsALockOfGrpc =
      classes()
          .should(haveInitializersWithoutLocks())
          .because("a program on virtual threads could hang at its first call");

  private static ArchCondition<JavaClass> haveInitializersWithoutLocks() {
    return new ArchCondition<>(
        "ask no service for its methods, and no registry, when they are loaded") {
      @Override
      public void check(JavaClass type, ConditionEvents events) {
        type.getStaticInitializer().stream()
            .flatMap(initializer -> initializer.getMethodCallsFromSelf().stream())
            .filter(StaticInitializersTest::takesLock)
            .forEach(call -> events.add(SimpleConditionEvent.violated(type, call.toString())));
      }
    };
  }

  private static boolean takesLock(JavaMethodCall call) {
    String owner = call.getTargetOwner().getSimpleName();
    return owner.endsWith("Grpc") || owner.endsWith("Registry");
  }
}

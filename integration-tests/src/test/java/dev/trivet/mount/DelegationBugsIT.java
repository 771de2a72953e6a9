package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.common.CheckedJvms;
import dev.trivet.local.LocalCluster;
import dev.trivet.mount.DelegationModelIT.Scenario;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plants a bug in a class of the mount or the server, and requires {@link DelegationModelIT} to
 * find it. Each scenario runs in a JVM whose class path starts with the edited class.
 */
@Tag("long")
final class DelegationBugsIT {
  private static final String FILES = "dev.trivet.files.";

  @TempDir private Path directory;

  /** The claim follows the offer's commit instead of its acknowledgements. */
  @Test
  void anEarlyGrantIsFound() throws Exception {
    ClassDesc decision = ClassDesc.of(FILES + "changes.Decision");
    replaceCall(
        FILES + "sharing.Grants",
        "make",
        (code, call) ->
            code.invokevirtual(
                    call.owner().asSymbol(), "decide", call.typeSymbol().changeReturnType(decision))
                .invokevirtual(
                    decision, "result", MethodTypeDesc.of(call.typeSymbol().returnType())));

    assertFound(Scenario.GRANT, DelegationInvariant.OWNER_IS_ONLY_USER);
  }

  @Test
  void aReturnThatOvertakesAWriteIsFound() throws Exception {
    ClassDesc map = ConstantDescs.CD_Map;
    replaceCall(
        FILES + "sharing.DelegationReturner",
        "startFlush",
        (code, _) -> code.pop2().invokestatic(map, "of", MethodTypeDesc.of(map), true));

    assertFound(Scenario.RECALL, DelegationInvariant.RETURN_FOLLOWS_CHANGES);
  }

  /** The owner's session ends, which frees its inodes, although its journal is still open. */
  @Test
  void aRecallThatSkipsTheJournalIsFound() throws Exception {
    replaceCall(
        "dev.trivet.state.volumes.SessionCommands", "release", (code, _) -> code.pop2().iconst_1());

    assertFound(Scenario.ENDED_OWNER, DelegationInvariant.ENDS_BY_RETURN_OR_REPLAY);
  }

  @Test
  void acceptingAChangeOfAnUnownedInodeIsFound() throws Exception {
    replaceCall(FILES + "changes.Changes", "owns", (code, _) -> code.pop2().pop().iconst_1());

    assertFound(Scenario.ENDED_OWNER, DelegationInvariant.ACCEPTS_ONLY_OWNED);
  }

  @Test
  void aResponseAfterTheLeaseIsFound() throws Exception {
    replaceCall(
        "dev.trivet.client.internal.session.ClientSession",
        "isCertain",
        (code, _) -> code.pop().iconst_1());

    assertFound(Scenario.DEAD_OWNER, DelegationInvariant.RESPONDS_ONLY_WITH_LEASE);
  }

  /** The replacement finds the call's receiver and arguments on the stack, and leaves a result. */
  private void replaceCall(
      String owner, String called, BiConsumer<CodeBuilder, InvokeInstruction> replacement)
      throws IOException {
    String resource = owner.replace('.', '/') + ".class";
    AtomicInteger places = new AtomicInteger();
    ClassTransform edit =
        ClassTransform.transformingMethodBodies((code, element) -> {
          if (element instanceof InvokeInstruction call && call.name().equalsString(called)) {
            places.incrementAndGet();
            replacement.accept(code, call);
          } else {
            code.with(element);
          }
        });
    Path edited = directory.resolve(resource);
    Files.createDirectories(edited.getParent());
    try (InputStream original = getClass().getResourceAsStream("/" + resource)) {
      byte[] bytes = Objects.requireNonNull(original, owner).readAllBytes();
      Files.write(edited, ClassFile.of().transformClass(ClassFile.of().parse(bytes), edit));
    }
    assertThat(places).as("calls of %s in %s", called, owner).hasPositiveValue();
  }

  private void assertFound(Scenario scenario, DelegationInvariant invariant) throws Exception {
    List<String> command =
        new ArrayList<>(
            LocalCluster.java(List.of("-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + directory)));
    // An AOT cache would hold the unmodified class.
    command.removeIf(flag -> flag.startsWith("-XX:AOTCache"));
    command.remove(CheckedJvms.CRASH_FLAG);
    command.add(directory + File.pathSeparator + command.removeLast());
    command.addAll(List.of(DelegationBugsIT.class.getName(), scenario.name()));
    Path output = directory.resolve("output");
    Process run =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(run.waitFor(3, TimeUnit.MINUTES)).as("the scenario has ended").isTrue();
      assertThat(Files.readString(output)).contains(invariant.name());
    } finally {
      run.destroyForcibly();
    }
  }

  /**
   * Runs a scenario several times, because a busy machine can hide a race, and prints a failure.
   */
  static void main(String[] arguments) {
    try {
      DelegationModelIT.startNode();
      for (int i = 0; i < 5; i++) {
        new DelegationModelIT().theInvariantsHold(Scenario.valueOf(arguments[0]));
      }
    } catch (Throwable e) {
      e.printStackTrace(System.out);
    }
    Runtime.getRuntime().halt(0);
  }
}

package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.internal.Internal;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The comparison finds each kind of incompatible change. */
final class ClassSignaturesTest {
  @Test
  void theApiIncludesAHiddenSuperclassButNoInternalMember() {
    assertThat(describe(Sample.class).api())
        .containsExactly(
            "(class) [static]",
            "(extends AutoCloseable)",
            "LIMIT: int [static final]",
            "close(): void",
            "inherited(): long",
            "names(): List<String> [final]",
            "new(String) [protected]",
            "parse(int[]): void [static]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          removed(): void              | is gone
          narrowed(): void             | is gone
          inherited(): int             | is gone
          names(): List<Long> [final]  | is gone
          new()                        | is gone
          OTHER: int [static final]    | is gone
          (extends Runnable)           | is gone
          (interface)                  | is gone
          new(String)                  | is now [protected]
          names(): List<String>        | is now [final]
          LIMIT: int [static]          | is now [static, final]
          parse(int[]): void           | is now [static]
          close(): void [static]       | is now []
          """)
  void anIncompatibleChangeIsFound(String released, String change) {
    assertThat(describe(Sample.class).breaks(Set.of(released)))
        .containsExactly(released + " " + change);
  }

  @Test
  void aTypeCannotBecomeFinalSealedOrAbstract() {
    assertThat(describe(String.class).breaks(Set.of("(class)")))
        .containsExactly("(class) is now [final]");
    assertThat(describe(Closed.class).breaks(Set.of("(interface)")))
        .containsExactly("(interface) is now [sealed]");
    assertThat(describe(Number.class).breaks(Set.of("(class)")))
        .contains("(class) is now [abstract]");
  }

  @Test
  void anInterfaceGetsNoAbstractMethodEvenIfItIsInheritedOrInternal() {
    assertThat(describe(Callback.class).breaks(Set.of("(interface)", "hadDefault(): void")))
        .containsExactlyInAnyOrder(
            "hadDefault(): void is now [abstract]",
            "added(): void is new and abstract",
            "run(): void is new and abstract");
  }

  @Test
  void aMemberMayBeWidenedOrMoveToASupertype() {
    Set<String> released =
        Set.of(
            "(class) [static final]", "close(): void [protected abstract]", "toString(): String");

    assertThat(describe(Sample.class).breaks(released)).isEmpty();
  }

  private static ClassSignatures describe(Class<?> type) {
    return new ClassSignatures(type, PublicTypes::isInternal);
  }

  static class Base {
    public long inherited() {
      return 0;
    }
  }

  public static class Sample extends Base implements AutoCloseable {
    public static final int LIMIT = 1;

    protected Sample(String name) {}

    public static void parse(int[] numbers) {}

    public final List<String> names() {
      return List.of();
    }

    @Internal
    public void step() {}

    void narrowed() {}

    @Override
    public void close() {}
  }

  public interface Callback extends Runnable {
    void hadDefault();

    @Internal
    void added();

    default void harmless() {}
  }

  public sealed interface Closed {
    record Only() implements Closed {}
  }
}

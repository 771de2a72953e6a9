package dev.trivet.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SnapshotArgumentTest {
  @ParameterizedTest
  @ValueSource(strings = {"a|b|s", "a,b|s", "a|b@s", " a, b@s\r"})
  void theNameFollowsTheVolumes(String arguments) {
    assertThat(parse(arguments)).isEqualTo(new SnapshotArgument(List.of("a", "b"), "s"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "a@", "@s", "a@s@t", "a@s|b@s", "a@s|t", ""})
  void anAmbiguousOrIncompleteNameIsRejected(String arguments) {
    assertThatThrownBy(() -> parse(arguments)).hasMessageContaining("VOLUME@NAME");
  }

  @ParameterizedTest
  @ValueSource(strings = {"db|before upgrade", "db@before upgrade", "a|b|before  upgrade\r"})
  void aQuotedNameWithASpaceIsNotSplit(String arguments) {
    assertThatThrownBy(() -> parse(arguments)).hasMessageContaining("'before-upgrade'");
    assertThatThrownBy(() -> SnapshotArgument.parseEach(List.of(arguments.split("\\|", -1))))
        .hasMessageContaining("cannot contain spaces");
  }

  @Test
  void aQuotedListOfVolumesOrOfSnapshotsIsSplit() {
    assertThat(parse("a b|s").volumes()).containsExactly("a", "b");
    assertThat(SnapshotArgument.parseEach(List.of("a@s\nb@t")))
        .map(SnapshotArgument::fullName)
        .containsExactly("a@s", "b@t");
  }

  @Test
  void aCommandForOneVolumeRejectsSeveral() {
    assertThatThrownBy(() -> parse("a,b@s").volume()).hasMessageContaining("one volume");
  }

  private static SnapshotArgument parse(String arguments) {
    return SnapshotArgument.parse(List.of(arguments.split("\\|", -1)));
  }
}

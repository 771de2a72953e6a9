package dev.trivet.mount.caches;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A change notifies the kernel unless every earlier response is known to have arrived. */
final class DirectoryAttributesTest {
  private static final long DIRECTORY = 7;
  private static final int WRITER = 100;
  private static final int OTHER = 101;
  private static final int INVISIBLE = 0;

  private final DirectoryAttributes attributes = new DirectoryAttributes();

  @Test
  void theFirstChangeOfADirectoryNotifies() {
    assertThat(attributes.changed(DIRECTORY, WRITER)).isTrue();
  }

  @Test
  void aChangeAfterNoResponseOrOnlyItsOwnThreadsDoesNotNotify() {
    assertThat(notifiesAfter(WRITER)).isFalse();
    assertThat(notifiesAfter(WRITER, WRITER, WRITER)).isFalse();
    assertThat(notifiesAfter(INVISIBLE)).isFalse();
  }

  @Test
  void aChangeAfterAResponseToAnotherThreadNotifies() {
    assertThat(notifiesAfter(WRITER, OTHER)).isTrue();
    assertThat(notifiesAfter(WRITER, OTHER, WRITER)).isTrue();
    assertThat(notifiesAfter(WRITER, WRITER, OTHER)).isTrue();
  }

  @Test
  void threadsOutsideThePidNamespaceCountAsDifferentOnes() {
    assertThat(notifiesAfter(INVISIBLE, INVISIBLE)).isTrue();
    assertThat(notifiesAfter(WRITER, INVISIBLE, WRITER)).isTrue();
  }

  @Test
  void aResponseThatASilentChangeHasOvertakenNotifiesEvenAfterManyOtherChanges() {
    var _ = attributes.changed(DIRECTORY, WRITER);
    long begun = attributes.begin();
    assertThat(attributes.changed(DIRECTORY, WRITER)).isFalse();

    assertThat(attributes.responding(begun, DIRECTORY, OTHER)).isTrue();
    changeOtherDirectories();
    assertThat(attributes.responding(begun, DIRECTORY, OTHER)).isTrue();
  }

  @Test
  void aDirectoryWhoseResponsesAreForgottenNotifies() {
    var _ = attributes.changed(DIRECTORY, WRITER);
    assertThat(attributes.responding(attributes.begin(), DIRECTORY, OTHER)).isFalse();

    changeOtherDirectories();

    assertThat(attributes.changed(DIRECTORY, WRITER)).isTrue();
  }

  private void changeOtherDirectories() {
    LongStream.range(DIRECTORY + 1, 10_000).forEach(other -> attributes.changed(other, WRITER));
  }

  /** Whether a second change notifies, after these threads have got the attributes. */
  private boolean notifiesAfter(int changer, int... receivers) {
    var _ = attributes.changed(DIRECTORY, changer);
    assertThat(IntStream.of(receivers))
        .noneMatch(thread -> attributes.responding(attributes.begin(), DIRECTORY, thread));
    return attributes.changed(DIRECTORY, changer);
  }
}

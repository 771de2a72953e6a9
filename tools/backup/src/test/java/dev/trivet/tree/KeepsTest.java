package dev.trivet.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KeepsTest {
  @ParameterizedTest
  @CsvSource({
    // The rights of a named user, a named group, the owning group, the mask and others.
    "6, 6, 0, 6, 0, 0600",
    "6, 6, 4, 6, 4, 0644",
    "6, 6, 6, 4, 0, 0640",
    "0, 6, 4, 6, 4, 0600",
    "6, 0, 4, 6, 4, 0640"
  })
  void noUserGainsByTheLossOfAnAcl(
      int user, int group, int owning, int mask, int others, String mode) {
    ByteBuffer acl = ByteBuffer.allocate(52).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
    int[] rights = {6, user, owning, group, mask, others};
    for (int i = 0; i < rights.length; i++) {
      acl.putShort((short) (1 << i)).putShort((short) rights[i]).putInt(33);
    }
    Xattr xattr =
        Xattr.newBuilder()
            .setName(PosixAcl.ACCESS)
            .setValue(ByteString.copyFrom(acl.flip()))
            .build();

    Metadata copy =
        Keeps.PERMISSIONS.decide(
            file(0, 0600 | mask << 3 | others).withXattrs(List.of(xattr)), null);

    assertThat(copy.permissions()).isEqualTo(Integer.decode(mode));
    assertThat(copy.xattrs()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0640, 0600", "0664, 0644", "0755, 0755", "0604, 0600"})
  void aFileThatCannotGetItsGroupGivesThatOnlyWhatAllHad(String before, String after) {
    assertThat(file(0, Integer.decode(before)).forAnotherGroup().permissions())
        .isEqualTo(Integer.decode(after));
  }

  @Test
  void theOwnerOfOneFileNeverGetsThePermissionsOfTheOther() {
    assertThat(Keeps.OWNERS.decide(file(33, 0600), file(44, 0640))).isEqualTo(file(33, 0600));
    assertThat(Keeps.OWNERS.decide(file(33, 0600), file(33, 0640))).isEqualTo(file(33, 0640));
    assertThat(Keeps.PERMISSIONS.decide(file(33, 0644), file(44, 04640))).isEqualTo(file(44, 0640));
  }

  private static Metadata file(int owner, int permissions) {
    return new Metadata(
        Attributes.newBuilder()
            .setMode(Modes.REGULAR | permissions)
            .setUid(owner)
            .setGid(owner)
            .build(),
        List.of());
  }
}

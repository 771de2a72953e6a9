package dev.trivet.installer.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.installer.deployment.Account;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.junit.jupiter.api.Test;

final class ManagerLoginTest {
  @Test
  void aSecretWhosePasswordIsNotInForceYetIsFetchedAgain() {
    SequencedMap<String, String> passwords = new LinkedHashMap<>();
    passwords.put("trivet-root-3", "new");
    passwords.put("trivet-root-2", "old");

    assertThat(ManagerLogin.settled(passwords, new Account("root", "old")))
        .containsExactly("trivet-root-2");
    assertThat(ManagerLogin.settled(passwords, new Account("root", "new"))).hasSize(2);
    assertThat(ManagerLogin.settled(passwords, new Account("admin", "old"))).hasSize(2);
  }
}

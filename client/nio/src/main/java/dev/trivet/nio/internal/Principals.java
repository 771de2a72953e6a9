package dev.trivet.nio.internal;

import java.io.IOException;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import org.jspecify.annotations.Nullable;

/** Users and groups. A volume stores only their numbers, so those are their names. */
final class Principals extends UserPrincipalLookupService {
  private static final long MAX_ID = 0xffff_fffeL;

  record User(int id) implements UserPrincipal {
    @Override
    public String getName() {
      return Integer.toUnsignedString(id);
    }

    @Override
    public String toString() {
      return getName();
    }
  }

  record Group(int id) implements GroupPrincipal {
    @Override
    public String getName() {
      return Integer.toUnsignedString(id);
    }

    @Override
    public String toString() {
      return getName();
    }
  }

  @Override
  public UserPrincipal lookupPrincipalByName(String name) throws IOException {
    return new User(require(name));
  }

  @Override
  public GroupPrincipal lookupPrincipalByGroupName(String name) throws IOException {
    return new Group(require(name));
  }

  /** Null unless the text is a valid number. */
  static @Nullable Integer parse(String text) {
    return text.matches("[0-9]{1,10}") && Long.parseLong(text) <= MAX_ID
        ? Integer.parseUnsignedInt(text)
        : null;
  }

  private static int require(String name) throws UserPrincipalNotFoundException {
    Integer id = parse(name);
    if (id == null) {
      throw new UserPrincipalNotFoundException(name);
    }
    return id;
  }
}

package dev.trivet.state.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.staging.StagedRows;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Copies users and roles to a standby. The user root, and any user or role that was made on the
 * standby, are its own: a backup never changes them, so it cannot lock the operator out.
 */
public final class StandbyUsers {
  /** Marks a user or role as a copy. */
  private static final byte COPIED = 'u';

  private static final byte[] EMPTY = {};

  private final EntryContext context;
  private final Batch rows;
  private final Set<String> loggedOut = new TreeSet<>();
  private boolean hasChanged;

  private StandbyUsers(EntryContext context) {
    this.context = context;
    this.rows = context.rows();
  }

  public static boolean isCopied(Rows rows, String user) {
    return rows.get(Table.STANDBY, marker(Table.AUTH_USER, AuthRows.nameKey(user))) != null;
  }

  /** Applies and removes all staged users and roles, whose number is limited. */
  public static void merge(EntryContext context, StagedRows staged) {
    StandbyUsers users = new StandbyUsers(context);
    for (Table table : List.of(Table.AUTH_USER, Table.AUTH_ROLE)) {
      try (Cursor changes = staged.changes(table, EMPTY, null)) {
        while (changes.next()) {
          users.replace(
              table,
              StagedRows.keyOf(StagedRows.addressAt(changes)),
              StagedRows.valueOf(changes.value()));
          context.rows().delete(Table.STANDBY, changes.key());
        }
      }
    }
    if (users.hasChanged) {
      AuthTokens.end(context, token -> users.loggedOut.contains(token.getUser()));
      context.next(Counter.AUTH_REVISION);
    }
  }

  private void replace(Table table, byte[] key, byte @Nullable [] value) {
    boolean isUser = table == Table.AUTH_USER;
    String name = new String(key, UTF_8);
    byte[] before = rows.get(table, key);
    byte[] marker = marker(table, key);
    boolean isOwn =
        (isUser && name.equals(AccessRules.ROOT))
            || (before != null && rows.get(Table.STANDBY, marker) == null);
    if (isOwn || Arrays.equals(before, value)) {
      return;
    }
    if (value == null) {
      rows.delete(table, key);
      rows.delete(Table.STANDBY, marker);
    } else {
      rows.put(table, key, value);
      rows.put(Table.STANDBY, marker, EMPTY);
    }
    Counter count = isUser ? Counter.AUTH_USERS : Counter.AUTH_ROLES;
    context.set(count, context.get(count) + (before == null ? 1 : 0) - (value == null ? 1 : 0));
    if (isUser) {
      loggedOut.add(name);
    }
    hasChanged = true;
  }

  private static byte[] marker(Table table, byte[] key) {
    byte[] address = StagedRows.address(table, key);
    return ByteBuffer.allocate(1 + address.length).put(COPIED).put(address).array();
  }
}

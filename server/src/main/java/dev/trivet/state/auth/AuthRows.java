package dev.trivet.state.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.common.StorageRoles;
import dev.trivet.proto.etcd.Role;
import dev.trivet.proto.log.RoleRecord;
import dev.trivet.proto.log.TokenRecord;
import dev.trivet.proto.log.UserRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Rows of users, roles and tokens. */
final class AuthRows {
  private AuthRows() {}

  static byte[] nameKey(String name) {
    return name.getBytes(UTF_8);
  }

  static byte[] tokenKey(long id) {
    return ByteBuffer.allocate(8).putLong(id).array();
  }

  static @Nullable UserRecord user(Rows rows, String name) {
    UserRecord stored = find(rows, Table.AUTH_USER, nameKey(name), UserRecord.parser());
    return stored == null ? null : withAllRoles(rows, stored);
  }

  /** Whether creating storage, and using any without an owner, need one of {@link StorageRoles}. */
  static boolean hasStorageRoles(Rows rows) {
    return FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_7;
  }

  /**
   * A user from an older level keeps its rights as roles. They are added when the row is read,
   * because a backup or a standby's update can bring such a row at any time.
   */
  static UserRecord withAllRoles(Rows rows, UserRecord stored) {
    if (stored.getListsAllRoles() || !hasStorageRoles(rows)) {
      return stored;
    }
    Set<String> roles = new TreeSet<>(stored.getRolesList());
    if (!roles.contains(AccessRules.ROOT)) {
      roles.addAll(StorageRoles.ALL);
    }
    return stored.toBuilder().clearRoles().addAllRoles(roles).setListsAllRoles(true).build();
  }

  static @Nullable Role role(Rows rows, String name) {
    return find(rows, Table.AUTH_ROLE, nameKey(name), Role.parser());
  }

  /** The same row as {@link #role}, with its storage permissions. */
  static @Nullable RoleRecord roleRecord(Rows rows, String name) {
    return find(rows, Table.AUTH_ROLE, nameKey(name), RoleRecord.parser());
  }

  static List<RoleRecord> roleRecords(Rows rows) {
    return all(rows, Table.AUTH_ROLE, RoleRecord.parser());
  }

  static @Nullable TokenRecord token(Rows rows, long id) {
    return find(rows, Table.AUTH_TOKEN, tokenKey(id), TokenRecord.parser());
  }

  /** By name. */
  static List<UserRecord> users(Rows rows) {
    return all(rows, Table.AUTH_USER, UserRecord.parser()).stream()
        .map(user -> withAllRoles(rows, user))
        .toList();
  }

  /** By name. */
  static List<Role> roles(Rows rows) {
    return all(rows, Table.AUTH_ROLE, Role.parser());
  }

  static <M> @Nullable M find(Rows rows, Table table, byte[] key, Parser<M> parser) {
    byte[] row = rows.get(table, key);
    return row == null ? null : parse(table, row, parser);
  }

  static <M> List<M> all(Rows rows, Table table, Parser<M> parser) {
    List<M> found = new ArrayList<>();
    forEach(rows, table, parser, found::add);
    return found;
  }

  /** Holds one row in memory at a time. The visitor may change the row that it is given. */
  static <M> void forEach(Rows rows, Table table, Parser<M> parser, Consumer<M> visitor) {
    try (Cursor cursor = rows.scan(table, new byte[0], null)) {
      while (cursor.next()) {
        visitor.accept(parse(table, cursor.value(), parser));
      }
    }
  }

  private static <M> M parse(Table table, byte[] row, Parser<M> parser) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a row of " + table + " cannot be read", e);
    }
  }
}

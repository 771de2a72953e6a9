package dev.trivet.cli.auth;

import com.google.protobuf.ByteString;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Prefixes;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.StorageRoles;
import dev.trivet.common.ViewerRole;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.AuthRoleListResponse;
import dev.trivet.proto.etcd.Permission;
import dev.trivet.proto.log.RoleRecord;
import dev.trivet.proto.log.StoragePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "role",
    description = "Manage roles and their permissions for keys, volumes and buckets.")
public final class RoleCommand {
  enum Kind {
    key,
    volume,
    bucket
  }

  enum Right {
    read,
    write,
    readwrite
  }

  @Command(
      name = "add",
      description = "Add a role without permissions.",
      footer = "Example: trivet role add backup")
  void add(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role) {
    connection.client().access().addRole(role);
    output.done("added role " + role);
  }

  @Command(
      name = "rm",
      description = "Delete a role and revoke it from its users.",
      footer = "Example: trivet role rm backup")
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role) {
    connection.client().access().deleteRole(role);
    output.done("deleted role " + role);
  }

  @Command(name = "ls", description = "List the roles.", footer = "Example: trivet role ls")
  void list(@Mixin Connection connection, @Mixin Output output) {
    List<String> roles = connection.client().access().roles();
    output.show(
        () -> AuthRoleListResponse.newBuilder().addAllRoles(roles),
        () -> roles,
        () -> {
          roles.forEach(output::line);
          output.hint(
              "Built in: root, " + ViewerRole.NAME + ", " + String.join(", ", StorageRoles.ALL));
        });
  }

  @Command(
      name = "get",
      description = "List a role's permissions.",
      footer = "Example: trivet role get backup")
  void get(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role) {
    RoleRecord found = connection.client().access().role(role);
    List<String> lines = describe(found);
    output.show(
        () -> found,
        () -> lines,
        () -> {
          output.line(
              "role "
                  + role
                  + (role.equals("root")
                      ? ": full access"
                      : lines.isEmpty() ? ": no permissions" : ""));
          lines.forEach(line -> output.line("  " + line));
        });
  }

  @Command(
      name = "grant",
      description = "Grant a permission to a role.",
      footer = "Example: trivet role grant backup read volume --prefix db-")
  void grant(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role,
      @Parameters(paramLabel = "ACCESS", description = "read or readwrite; for keys also write.")
          Right right,
      @Parameters(paramLabel = "KIND", description = "${COMPLETION-CANDIDATES}.") Kind kind,
      @Parameters(paramLabel = "NAME", description = "The key, volume or bucket.") String name,
      @Option(
              names = "--prefix",
              description = "NAME is a prefix; an empty one matches every name.")
          boolean isPrefix) {
    TrivetClient client = connection.client();
    if (kind == Kind.key) {
      client.access().grant(role, keys(right, name, isPrefix));
    } else {
      client.access().grant(role, storage(right, kind, name, isPrefix));
    }
    output.done("updated role " + role);
  }

  @Command(
      name = "revoke",
      description = "Revoke a permission from a role.",
      footer = "Example: trivet role revoke backup volume --prefix db-")
  void revoke(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role,
      @Parameters(paramLabel = "KIND", description = "${COMPLETION-CANDIDATES}.") Kind kind,
      @Parameters(paramLabel = "NAME", description = "The key, volume or bucket.") String name,
      @Option(
              names = "--prefix",
              description = "NAME is a prefix; an empty one matches every name.")
          boolean isPrefix) {
    TrivetClient client = connection.client();
    if (kind == Kind.key) {
      client.access().revoke(role, keys(Right.read, name, isPrefix));
    } else {
      client.access().revoke(role, storage(Right.read, kind, name, isPrefix));
    }
    output.done("updated role " + role);
  }

  private static Permission keys(Right right, String name, boolean isPrefix) {
    ByteString key = ByteString.copyFromUtf8(name);
    Permission.Builder permission =
        Permission.newBuilder()
            .setPermType(Permission.Type.valueOf(right.name().toUpperCase(Locale.ROOT)))
            .setKey(isPrefix && key.isEmpty() ? ByteString.copyFrom(new byte[1]) : key);
    return (isPrefix ? permission.setRangeEnd(Prefixes.end(key)) : permission).build();
  }

  private static StoragePermission storage(Right right, Kind kind, String name, boolean isPrefix) {
    if (right == Right.write) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "access to a " + kind + " must be read or readwrite");
    }
    return StoragePermission.newBuilder()
        .setKind(
            kind == Kind.volume ? StoragePermission.Kind.VOLUME : StoragePermission.Kind.BUCKET)
        .setName(name)
        .setIsPrefix(isPrefix)
        .setIsWritable(right == Right.readwrite)
        .build();
  }

  private static List<String> describe(RoleRecord role) {
    List<String> lines = new ArrayList<>();
    for (Permission keys : role.getKeyPermissionsList()) {
      lines.add(keys.getPermType().name().toLowerCase(Locale.ROOT) + " key " + range(keys));
    }
    for (StoragePermission storage : role.getStoragePermissionsList()) {
      lines.add(
          "%s %s %s'%s'"
              .formatted(
                  storage.getIsWritable() ? Right.readwrite : Right.read,
                  storage.getKind().name().toLowerCase(Locale.ROOT),
                  storage.getIsPrefix() ? "prefix " : "",
                  storage.getName()));
    }
    return lines;
  }

  private static String range(Permission keys) {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    String key = "'" + (keys.getKey().equals(zero) ? "" : Output.text(keys.getKey())) + "'";
    ByteString end = keys.getRangeEnd();
    if (end.isEmpty()) {
      return key;
    }
    if (end.equals(zero)) {
      return "from " + key;
    }
    return end.equals(Prefixes.end(keys.getKey()))
        ? "prefix " + key
        : "from " + key + " to '" + Output.text(end) + "'";
  }
}

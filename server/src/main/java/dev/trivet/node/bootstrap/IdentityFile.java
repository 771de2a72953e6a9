package dev.trivet.node.bootstrap;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.proto.node.IdentityRecord;
import dev.trivet.store.ChecksummedFile;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/**
 * The file {@code identity} of a data directory, a {@link ChecksummedFile} whose payload is an
 * {@code IdentityRecord}.
 */
public final class IdentityFile {
  public static final String NAME = "identity";

  private static final long MAGIC = 0x5452_4956_4944_454eL;
  private static final int VERSION = 1;

  private final Path directory;
  private final ChecksummedFile file;

  /**
   * @param directory the node's data directory
   */
  public IdentityFile(Path directory) {
    this.directory = directory;
    this.file =
        new ChecksummedFile(
            directory.resolve(NAME), MAGIC, VERSION, "the identity of a Trivet node");
  }

  /**
   * The directory's identity. If the directory is empty, a new one is generated and written.
   *
   * @param random generates the incarnation
   * @throws dev.trivet.errors.TrivetException DATA_FOREIGN if the directory holds anything else, or
   *     the identity of a node with another name or address; DATA_CORRUPT, DATA_TOO_NEW
   */
  public Identity open(InitialMember self, RandomGenerator random) throws IOException {
    if (exists()) {
      Identity known = read();
      requireSame(known.self(), self);
      return known;
    }
    try (var entries = Files.list(directory)) {
      var strange =
          entries
              .map(entry -> String.valueOf(entry.getFileName()))
              .filter(name -> !name.equals(DataDirectory.LOCK) && !name.equals("lost+found"))
              .filter(name -> !name.equals(String.valueOf(file.draft().getFileName())))
              .findFirst();
      if (strange.isPresent()) {
        throw ErrorCode.DATA_FOREIGN.exception(
            directory
                + " has no identity file but holds '"
                + strange.get()
                + "': a new node needs an empty directory");
      }
    }
    long incarnation;
    do {
      incarnation = random.nextLong();
    } while (incarnation == 0);
    Identity born =
        new Identity(self.as("%016x".formatted(incarnation)), "", java.util.List.of(), false);
    write(born);
    return born;
  }

  /** Replaces the file; durable when this returns. */
  public void write(Identity identity) throws IOException {
    byte[] payload =
        IdentityRecord.newBuilder()
            .setSelf(MemberMessages.write(identity.self()))
            .setClusterId(identity.clusterId())
            .addAllFounders(MemberMessages.writeAll(identity.founders()))
            .setIsComplete(identity.isComplete())
            .setInitialFeatureLevel(identity.initialFeatureLevel())
            .build()
            .toByteArray();
    file.write(payload);
    Directories.sync(directory);
  }

  public boolean exists() {
    return Files.exists(file.file());
  }

  /** Reads the file, which must exist. */
  public Identity read() throws IOException {
    try {
      IdentityRecord row = IdentityRecord.parseFrom(file.read());
      return new Identity(
          MemberMessages.read(row.getSelf()),
          row.getClusterId(),
          MemberMessages.readAll(row.getFoundersList()),
          row.getIsComplete(),
          row.getInitialFeatureLevel());
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.DATA_CORRUPT.exception(file.file() + " cannot be read: " + e.getMessage(), e);
    }
  }

  private void requireSame(Member known, InitialMember wanted) {
    Member asked = wanted.as(known.incarnation());
    if (!known.equals(asked)) {
      throw ErrorCode.DATA_FOREIGN.exception(
          "%s belongs to the node with '%s', but this one was started with '%s': a member's name and addresses cannot change%s"
              .formatted(
                  directory,
                  optionsOf(known),
                  optionsOf(asked),
                  known.name().equals(asked.name())
                      ? ". If the other members are lost, 'trivet cluster recover' takes new addresses;"
                          + " otherwise empty the directory and add the node again"
                      : ""));
    }
  }

  private static String optionsOf(Member member) {
    return "--name %s --raft %s --peer %s --client %s"
        .formatted(
            member.name(), member.raftAddress(), member.peerAddress(), member.clientAddress());
  }
}

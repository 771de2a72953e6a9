package dev.trivet.replicate.propose;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import java.util.List;

/**
 * Finds what this build does not know in a command. Unknown fields must not reach the log: a newer
 * build would act on them, now or at a replay, and its state would differ.
 */
final class KnownCommands {
  private static final String OWN_PACKAGE = "trivet.";

  private KnownCommands() {}

  /**
   * The command without the unknown fields of etcd's messages, which etcd ignores too.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT for an unknown kind of command, an
   *     unknown field of one of Trivet's own messages, or an unknown feature level
   */
  static Command clean(Command command) {
    if (command.getKindCase() == Command.KindCase.KIND_NOT_SET) {
      throw ErrorCode.INVALID_ARGUMENT.exception("this node's version does not know the command");
    }
    int level = command.getRaiseFeatureLevel().getLevel();
    if (Integer.compareUnsigned(level, FeatureLevel.HIGHEST) > 0) {
      throw ErrorCode.MEMBER_TOO_OLD.exception(
          "the leader supports feature levels up to " + FeatureLevel.HIGHEST + ", not " + level);
    }
    if (isPlainKeyWrite(command)) {
      return command;
    }
    Command known;
    try {
      known = DiscardUnknownFieldsParser.wrap(Command.parser()).parseFrom(command.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the request cannot be parsed", e);
    }
    // Parsing costs much less than reflection, which only has to say whose fields are unknown.
    if (known.getSerializedSize() == command.getSerializedSize()) {
      return command;
    }
    requireKnownOwnFields(command);
    return known;
  }

  /** The most frequent commands, checked without the cost of parsing them again. */
  private static boolean isPlainKeyWrite(Command command) {
    boolean isKindKnown =
        switch (command.getKindCase()) {
          case PUT -> isKnown(command.getPut());
          case DELETE_RANGE -> isKnown(command.getDeleteRange());
          case TXN -> isKnown(command.getTxn());
          default -> false;
        };
    return isKindKnown
        && isKnown((Message) command)
        && isKnown(command.getRequest())
        && isKnown(command.getAskedBy());
  }

  private static boolean isKnown(TxnRequest txn) {
    return isKnown((Message) txn)
        && txn.getCompareList().stream().allMatch(KnownCommands::isKnown)
        && txn.getSuccessList().stream().allMatch(KnownCommands::isKnown)
        && txn.getFailureList().stream().allMatch(KnownCommands::isKnown);
  }

  private static boolean isKnown(RequestOp operation) {
    return isKnown((Message) operation)
        && isKnown(operation.getRequestRange())
        && isKnown(operation.getRequestPut())
        && isKnown(operation.getRequestDeleteRange())
        && (!operation.hasRequestTxn() || isKnown(operation.getRequestTxn()));
  }

  /** Looks at this message alone, not at those inside it. */
  private static boolean isKnown(Message message) {
    return message.getUnknownFields().isEmpty();
  }

  /** Throws at the first unknown field of one of Trivet's own messages. */
  private static void requireKnownOwnFields(Message message) {
    String type = message.getDescriptorForType().getFullName();
    if (!isKnown(message) && type.startsWith(OWN_PACKAGE)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "this node's version does not know the fields "
              + message.getUnknownFields().asMap().keySet()
              + " of "
              + type);
    }
    for (Object value : message.getAllFields().values()) {
      for (Object element : value instanceof List<?> list ? list : List.of(value)) {
        if (element instanceof Message inner) {
          requireKnownOwnFields(inner);
        }
      }
    }
  }
}

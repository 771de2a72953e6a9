package dev.trivet.s3import;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.client.BlobSource;
import dev.trivet.proto.cli.ImportSummary;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** The counts of one bucket's import, and the route of its messages. Thread-safe. */
public final class ImportReport {
  private static final int MAX_OMISSIONS = 2_100;

  private final Consumer<String> messages;
  private final UnaryOperator<BlobSource> observer;

  @GuardedBy("this") private final ImportSummary.Builder summary = ImportSummary.newBuilder();

  private volatile long listed;

  /**
   * @param messages receives each failure, and in a dry run each action
   * @param observer wraps all content that is read, to show progress
   */
  public ImportReport(
      String bucket, Consumer<String> messages, UnaryOperator<BlobSource> observer) {
    this.messages = messages;
    this.observer = observer;
    summary.setBucket(printable(bucket));
  }

  public synchronized ImportSummary summary() {
    return summary.build();
  }

  /** The entries that the running listing of the source has shown; 0 if none runs. */
  public long listed() {
    return listed;
  }

  void showListed(long entries) {
    listed = entries;
  }

  synchronized void count(Consumer<ImportSummary.Builder> change) {
    change.accept(summary);
  }

  /** Notes a feature that Trivet lacks, once. */
  synchronized void omit(String feature) {
    String text = printable(feature);
    if (summary.getNotCarriedOverCount() < MAX_OMISSIONS
        && !summary.getNotCarriedOverList().contains(text)) {
      summary.addNotCarriedOver(text);
    }
  }

  void fail(String subject, Exception failure) {
    count(counts -> counts.setFailed(counts.getFailed() + 1));
    note("failed " + subject + ": " + failure.getMessage());
  }

  void note(String text) {
    messages.accept(printable(text));
  }

  BlobSource counting(BlobSource content) {
    return observer.apply(content);
  }

  /** Keys and another server's messages must not control the terminal. */
  private static String printable(String text) {
    StringBuilder escaped = new StringBuilder();
    text.chars()
        .forEach(c ->
            escaped.append(
                Character.isISOControl(c) ? "\\x%02x".formatted(c) : Character.toString(c)));
    return escaped.toString();
  }
}

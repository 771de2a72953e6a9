package dev.trivet.client.internal.session;

/** The acknowledgements of a shared mount, as its renewals carry them to the log. */
public interface RenewalAcknowledgements {
  /** The last position of the feed that may be acknowledged. Must not block. */
  long acknowledgeable();

  /** A renewal has committed this position. */
  void committed(long position);
}

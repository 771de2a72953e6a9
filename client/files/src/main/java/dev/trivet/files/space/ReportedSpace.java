package dev.trivet.files.space;

import dev.trivet.proto.api.MutateResponse;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** What the responses to commands say about free space. Thread-safe. */
public final class ReportedSpace {
  private final AtomicLong diskBytes = new AtomicLong(Allowance.UNLIMITED);
  private final AtomicBoolean isQuotaChanged = new AtomicBoolean();
  private volatile long measuredQuotaBytes;

  public void update(MutateResponse response) {
    if (response.hasSpace()) {
      diskBytes.set(Allowance.bounded(response.getSpace().getAvailableBytes()));
    }
    if (response.hasQuotaBytes() && response.getQuotaBytes() != measuredQuotaBytes) {
      isQuotaChanged.set(true);
    }
  }

  public void measuredQuota(long quotaBytes) {
    measuredQuotaBytes = quotaBytes;
  }

  /**
   * The available disk space in the latest response; unlimited if none came since the last call.
   */
  public long takeDiskBytes() {
    return diskBytes.getAndSet(Allowance.UNLIMITED);
  }

  /** Whether a response since the last call had a quota other than the measured one. */
  public boolean takeQuotaChange() {
    return isQuotaChanged.getAndSet(false);
  }
}

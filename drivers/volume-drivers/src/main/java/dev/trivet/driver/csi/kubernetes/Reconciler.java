package dev.trivet.driver.csi.kubernetes;

/** One job of a controller. Confined to the thread that {@link Reconcilers} gives it. */
public interface Reconciler extends AutoCloseable {
  /** Does what is due now. Called about once a second, also after it has thrown. */
  void reconcile();

  /** Called after the last pass. */
  @Override
  default void close() {}
}

package dev.trivet.store;

/** Passes every call to another cursor, except those that a subclass overrides. */
public abstract class ForwardingCursor implements Cursor {
  private final Cursor target;

  protected ForwardingCursor(Cursor target) {
    this.target = target;
  }

  @Override
  public boolean next() {
    return target.next();
  }

  @Override
  public byte[] key() {
    return target.key();
  }

  @Override
  public byte[] value() {
    return target.value();
  }

  @Override
  public void close() {
    target.close();
  }
}

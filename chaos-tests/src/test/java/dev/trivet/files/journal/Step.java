package dev.trivet.files.queue;

/** Something that can happen next. A trace prints its subject and verb. */
record Step(Event event, String subject, String verb, Runnable action) {
  @Override
  public String toString() {
    return subject + " " + verb;
  }
}

package dev.trivet.files.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Delivers a message before anything else happens, unless it drops, delays or duplicates it. A
 * delayed message or a duplicate may arrive at any later time.
 */
final class ModelNetwork {
  static final String ARRIVES_LATE = "arrives late";

  /** The name must determine what the delivery does, because it stands for it in the state. */
  private record Message(String name, Runnable delivery) {}

  private final Deque<Message> sent = new ArrayDeque<>();
  private final List<Message> delayed = new ArrayList<>();

  void send(String name, Runnable delivery) {
    sent.add(new Message(name, delivery));
  }

  boolean isBusy() {
    return !sent.isEmpty();
  }

  void addSteps(List<Step> steps) {
    if (isBusy()) {
      Message next = sent.element();
      steps.add(new Step(Event.CONTINUE, next.name(), "arrives", this::deliverNext));
      steps.add(new Step(Event.DROP, next.name(), "is lost", sent::remove));
      steps.add(new Step(Event.DELAY, next.name(), "is delayed", () -> delayed.add(sent.remove())));
      steps.add(new Step(Event.DUPLICATE, next.name(), "is duplicated", () -> delayed.add(next)));
      return;
    }
    for (Message message : delayed) {
      steps.add(new Step(Event.CONTINUE, message.name(), ARRIVES_LATE, () -> deliverLate(message)));
    }
  }

  /** Delivers what is not delayed, and the responses to it. */
  void drain() {
    while (isBusy()) {
      deliverNext();
    }
  }

  private void deliverNext() {
    sent.remove().delivery().run();
  }

  private void deliverLate(Message message) {
    delayed.remove(message);
    message.delivery().run();
  }

  void describe(List<Object> state) {
    state.add(sent.stream().map(Message::name).toList());
    state.add(delayed.stream().map(Message::name).sorted().toList());
  }
}

package dev.trivet.replicate.search;

import com.google.common.collect.EvictingQueue;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The network of one cluster, in memory. It keeps the order within a call, as gRPC does, and
 * nothing else: it delays messages, breaks calls, holds them across partitions, and repeats old
 * requests. Thread-safe.
 */
final class FaultyNetwork implements AutoCloseable {
  /** The requests of each kind that can be repeated. */
  private static final int REMEMBERED = 64;

  private final SafetyChecker checker;
  private final Trace trace;
  private final ExecutorService threads =
      Executors.newCachedThreadPool(
          Thread.ofPlatform().name("search-network-", 0).daemon().factory());
  private final Map<String, NodeProcess> listening = new ConcurrentHashMap<>();
  private final Set<Link> cut = ConcurrentHashMap.newKeySet();
  private final Set<SimulatedCall<?, ?>> calls = ConcurrentHashMap.newKeySet();
  private final Map<String, Queue<Runnable>> repeats = new TreeMap<>();
  private volatile Quality quality = Quality.PERFECT;

  private record Link(String from, String to) {}

  /** The share of the messages that break their call or are delayed, and the longest delay. */
  record Quality(double dropped, double delayed, int maxDelayMillis) {
    static final Quality PERFECT = new Quality(0, 0, 0);
  }

  FaultyNetwork(SafetyChecker checker, Trace trace) {
    this.checker = checker;
    this.trace = trace;
  }

  void listen(NodeProcess process) {
    listening.put(process.name(), process);
  }

  /** Ends the calls of a process that has stopped. What it has sent may still arrive. */
  void disconnect(NodeProcess process) {
    listening.remove(process.name(), process);
    calls.forEach(call -> call.onStopped(process));
  }

  @Nullable NodeProcess listener(String name) {
    return listening.get(name);
  }

  Channel channel(NodeProcess caller, String receiver) {
    return new Channel() {
      @Override
      public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
        return new SimulatedCall<>(
            FaultyNetwork.this, caller, caller.name(), receiver, method, options);
      }

      @Override
      public String authority() {
        return receiver;
      }
    };
  }

  void cut(String from, String to) {
    cut.add(new Link(from, to));
  }

  void heal() {
    cut.clear();
  }

  void setQuality(Quality next) {
    quality = next;
  }

  /** Sends an earlier request again, on a call of its own whose responses go nowhere. */
  void repeat(Random random) {
    Runnable chosen;
    synchronized (repeats) {
      if (repeats.isEmpty()) {
        return;
      }
      List<Runnable> ofKind =
          List.copyOf(List.copyOf(repeats.values()).get(random.nextInt(repeats.size())));
      chosen = ofKind.get(random.nextInt(ofKind.size()));
    }
    chosen.run();
  }

  <Q, A> void onRequest(String caller, String receiver, MethodDescriptor<Q, A> method, Q message) {
    Object request = Messages.request(method, message);
    String kind = Messages.kind(request);
    if (kind == null) {
      return;
    }
    trace.add(caller + " > " + receiver, request);
    checker.onRequest(caller, request);
    Runnable again =
        () -> {
          trace.add("again " + caller + " > " + receiver, request);
          ClientCall<Q, A> call =
              new SimulatedCall<>(
                  this,
                  null,
                  caller,
                  receiver,
                  method,
                  CallOptions.DEFAULT.withDeadlineAfter(2, TimeUnit.SECONDS));
          call.start(new ClientCall.Listener<>() {}, new Metadata());
          call.sendMessage(message);
          if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
          }
        };
    synchronized (repeats) {
      Queue<Runnable> ofKind = repeats.computeIfAbsent(kind, _ -> EvictingQueue.create(REMEMBERED));
      // Sampled, so that some are of earlier terms.
      if (ofKind.size() < REMEMBERED || ThreadLocalRandom.current().nextInt(8) == 0) {
        ofKind.add(again);
      }
    }
  }

  void onDelivery(String caller, String receiver, Object request) {
    trace.add(receiver + " gets from " + caller, request);
    checker.onDelivery(receiver, request);
  }

  void onResponse(String caller, String sender, Object request, Object response) {
    trace.add(sender + " > " + caller, response);
    checker.onResponse(caller, sender, request, response);
  }

  /** Takes as long as a message does, and returns false if it is lost. */
  boolean carry(String from, String to) {
    Random random = ThreadLocalRandom.current();
    Quality now = quality;
    if (random.nextDouble() < now.delayed) {
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(random.nextInt(now.maxDelayMillis)));
    }
    Link link = new Link(from, to);
    // TCP keeps a message for a while, and delivers it when the partition ends.
    for (int tries = random.nextInt(100); cut.contains(link) && tries > 0; tries--) {
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(20));
    }
    return !cut.contains(link) && random.nextDouble() >= now.dropped;
  }

  /** Runs tasks one after another. They are dropped once the network is closed. */
  Executor newPipe() {
    return MoreExecutors.newSequentialExecutor(task -> {
      try {
        threads.execute(task);
      } catch (RejectedExecutionException _) {
        // The seed is over.
      }
    });
  }

  void opened(SimulatedCall<?, ?> call) {
    calls.add(call);
  }

  void ended(SimulatedCall<?, ?> call) {
    calls.remove(call);
  }

  @Override
  public void close() {
    threads.shutdown();
  }
}

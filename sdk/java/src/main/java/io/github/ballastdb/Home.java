package io.github.ballastdb;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The cluster that a client works with. Its id comes from the first answer, and never changes. If
 * the cluster is gone, the client gets a new home: see {@link Mover}.
 */
final class Home {
  /** Names a cluster, and how often it was restored under its id. */
  record Pin(String id, long epoch) {
    /** Returns null unless the text is a pin. Members of 0.14.0 send none. */
    static Pin parse(String text) {
      if (text == null || !text.matches("[\\w-]+\\.\\d{1,18}")) {
        return null;
      }
      int dot = text.indexOf('.');
      return new Pin(text.substring(0, dot), Long.parseLong(text.substring(dot + 1)));
    }

    /** A caller follows its cluster through a restore, but never returns to earlier members. */
    boolean serves(Pin caller) {
      return id.equals(caller.id) && epoch >= caller.epoch;
    }

    @Override
    public String toString() {
      return id + "." + epoch;
    }
  }

  static final String HEADER = "Ballast-Cluster";

  /** The URLs at which another cluster has answered. */
  final Set<String> warnedOf = ConcurrentHashMap.newKeySet();

  private final AtomicReference<Pin> pin;

  /** The pin is null if no member has named the cluster yet. */
  Home(Pin known) {
    pin = new AtomicReference<>(known);
  }

  Pin pin() {
    return pin.get();
  }

  boolean admits(Pin member) {
    Pin own = pin();
    return own == null || member.serves(own);
  }

  /** Takes the first pin, and later only higher epochs of the same cluster. */
  void learn(Pin member) {
    pin.updateAndGet(own -> own == null || member.serves(own) ? member : own);
  }
}

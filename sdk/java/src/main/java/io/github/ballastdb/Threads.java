package io.github.ballastdb;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads of all clients. They end when they are idle, so a client needs no closing. */
final class Threads {
  static final ExecutorService POOL = Executors.newCachedThreadPool(Threads::daemon);
  static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(1, Threads::daemon);
  private static final long START = System.nanoTime();

  static {
    TIMER.setRemoveOnCancelPolicy(true);
    TIMER.setKeepAliveTime(1, TimeUnit.MINUTES);
    TIMER.allowCoreThreadTimeOut(true);
  }

  private Threads() {}

  static Thread daemon(Runnable work) {
    var thread = new Thread(work, "ballast");
    thread.setDaemon(true);
    return thread;
  }

  /** Reads a monotonic clock, in milliseconds from 1. */
  static long now() {
    return 1 + (System.nanoTime() - START) / 1_000_000;
  }

  /** Returns false at the deadline, or if the thread is interrupted, and leaves it so. */
  static boolean await(CountDownLatch latch, long deadline) {
    try {
      return latch.await(deadline - now(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Returns false if the thread is interrupted, and leaves it so. */
  static boolean sleep(long millis) {
    try {
      Thread.sleep(millis);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}

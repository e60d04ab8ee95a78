package io.github.ballastdb;

import java.io.IOException;
import java.math.BigDecimal;

/** Makes a credit for each line of its input, and then prints a line. ballastbench runs it. */
final class FailoverCaller {
  public static void main(String[] arguments) throws IOException {
    // A JVM's first call is so slow that its client might leave the member that will be lost.
    Ballast.builder().build().getClock();
    Ballast ballast = Ballast.builder().build();
    while (System.in.read() == '\n') {
      ballast.credit(arguments[0], new BigDecimal(arguments[1]));
      System.out.println();
    }
  }
}

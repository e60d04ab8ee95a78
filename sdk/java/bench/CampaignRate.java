import io.github.ballastdb.Ballast;
import io.github.ballastdb.param.DebitParams;
import io.github.ballastdb.param.Operation;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Scanner;

/** Bills a campaign for each account that campaign.mjs names, and then prints a line. */
final class CampaignRate {
  public static void main(String[] arguments) {
    Ballast ballast = Ballast.builder().setTimeout(Duration.ofMinutes(5)).build();
    int messages = Integer.parseInt(arguments[0]);
    System.out.println("ready");
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      String account = input.nextLine();
      var debits = new ArrayList<Operation>();
      for (int n = 0; n < messages; n++) {
        var debit = DebitParams.builder(account, new BigDecimal("0.0079")).setId(account + "-" + n);
        debits.add(Operation.debit(debit.setReference(account).build()));
      }
      System.out.println(
          ballast.submitBatch(debits).stream().filter(o -> o.error() == null).count());
    }
  }
}

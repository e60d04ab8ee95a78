import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.github.ballastdb.Ballast;
import io.github.ballastdb.Feed;
import io.github.ballastdb.Hold;
import io.github.ballastdb.Model;
import io.github.ballastdb.Pages;
import io.github.ballastdb.model.AppliedAmount;
import io.github.ballastdb.param.CreditParams;
import io.github.ballastdb.param.DebitParams;
import java.math.BigDecimal;
import java.util.List;

/** Uses the library as an application's unit test does. Run it with -ea. */
final class Mocks {
  public static void main(String[] arguments) {
    List.of(Hold.class, Pages.class, Feed.class).forEach(type -> mock(type));
    Ballast ballast = mock(Ballast.class);
    var debit = DebitParams.builder("ann", BigDecimal.ONE);
    when(ballast.debit(debit.build()))
        .thenReturn(Model.fromJson("{\"available\": \"9.60\"}", AppliedAmount.class));
    System.out.println(debit.build() + " " + ballast.debit(debit.build()).getAvailable());
    verify(ballast).debit(debit.build());
    assert debit.build().hashCode() == debit.build().hashCode();
    assert !debit.build().equals(CreditParams.builder("ann", BigDecimal.ONE).build());
    assert ballast.debit(debit.setId("another").build()) == null;
  }
}

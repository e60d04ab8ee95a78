package transport

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnSlowDisksAMemberBacksOneCandidateForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const configured = 500 * time.Millisecond
		first, rival, longer := candidacy{"a", 1, 7}, candidacy{"b", 1, 7}, candidacy{"c", 1, 8}
		member := &Transport{}
		if !member.back(first) || !member.back(rival) {
			t.Fatal("on fast disks, a candidate is refused")
		}
		timeout := member.ElectionTimeout(configured, configured, false)
		if member.mayBack(first) || !member.mayBack(rival) || !member.mayBack(longer) {
			t.Error("on slow disks, only the backed candidate and a longer log must pass")
		}
		time.Sleep(timeout / 2)
		if !member.mayBack(first) {
			t.Error("the support does not end")
		}
	})
}

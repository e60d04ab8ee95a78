package ledger

// levelHolds has a list for each account with a parent: the open holds that it and the accounts
// below it have made, newest first. So a key's holds are found without a look at those of other
// keys. It is derived. Places are slot + 1; 0: none.
type levelHolds struct {
	families *familyTable
	newest   map[uint32]uint32 // by the account's slot
	links    map[levelHold]holdLinks
}

// levelHold is the slot of an account, and the place of a hold in its list.
type levelHold struct{ account, at uint32 }

type holdLinks struct{ older, newer uint32 }

func (l *levelHolds) forgetDerived(families *familyTable) {
	*l = levelHolds{families: families, newest: map[uint32]uint32{}, links: map[levelHold]holdLinks{}}
}

// opened adds a new hold to the lists of its spender and of the levels above it.
func (l *levelHolds) opened(at, spender uint32) {
	for account := range l.families.levelsBelowRoot(spender) {
		l.join(account, l.newest[account], at)
		l.join(account, at, 0)
	}
}

// closed removes a hold from the lists to which opened has added it.
func (l *levelHolds) closed(at, spender uint32) {
	for account := range l.families.levelsBelowRoot(spender) {
		links := l.links[levelHold{account, at}]
		delete(l.links, levelHold{account, at})
		l.join(account, links.older, links.newer)
	}
}

// join makes two holds neighbours in an account's list. 0 stands for an end of the list.
func (l *levelHolds) join(account, older, newer uint32) {
	if key := (levelHold{account, older}); older != 0 {
		l.links[key] = holdLinks{older: l.links[key].older, newer: newer}
	}
	switch key := (levelHold{account, newer}); {
	case newer != 0:
		l.links[key] = holdLinks{older: older, newer: l.links[key].newer}
	case older != 0:
		l.newest[account] = older
	default:
		delete(l.newest, account)
	}
}

// newestOf returns the place of the newest open hold of an account and of those below it.
func (b *holdTable) newestOf(account uint32) uint32 {
	if at, isChild := b.levels.newest[account]; isChild {
		return at
	}
	return b.lists[account].newest
}

// olderThan returns the place that follows at in the list that newestOf begins.
func (b *holdTable) olderThan(account, at uint32) uint32 {
	if links, isChild := b.levels.links[levelHold{account, at}]; isChild {
		return links.older
	}
	return b.places[at-1].older
}

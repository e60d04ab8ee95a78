package snapshots

// Description describes a snapshot in numbers.
type Description struct {
	// Index and Term identify the newest log entry in the snapshot.
	Index, Term uint64
	// Digest is the state's digest in hexadecimal.
	Digest string
	// Pages is the number of pages of the state, and Bytes their size on disk.
	Pages int
	Bytes uint64
	// Packs lists the packs that contain the pages, sorted by number. PackBytes is their total
	// size.
	Packs     []PackDescription
	PackBytes uint64
	// Tables lists the state's tables in order.
	Tables []TableDescription
}

// PackDescription describes one pack.
type PackDescription struct {
	Number uint64
	// Length is the size of the file. The snapshot needs Pages pages and patches of it, which take
	// Bytes.
	Length, Bytes uint64
	Pages         int
}

// TableDescription describes one table of the state.
type TableDescription struct {
	ID uint8
	// Pages is the number of its pages, Bytes their size on disk, and Newest the log index of its
	// newest change.
	Pages  int
	Bytes  uint64
	Newest uint64
	// RecordBytes is the size of a record. 0: unknown.
	RecordBytes uint32
}

// Describe returns a manifest's contents in numbers.
func (m *Manifest) Describe() Description {
	d := Description{
		Index: m.Index, Term: m.Term, Digest: m.Digest.String(), Pages: len(m.pages), Bytes: m.LiveBytes(), PackBytes: m.PackBytes(),
	}
	for _, p := range m.packs {
		d.Packs = append(d.Packs, PackDescription{Number: p.number, Length: p.length})
	}
	m.eachExtent(func(e *extent) {
		d.Packs[e.pack].Bytes += uint64(e.length)
		d.Packs[e.pack].Pages++
	})
	place := 0
	for _, t := range m.tables {
		table := TableDescription{ID: t.id, Pages: int(t.count), RecordBytes: t.record}
		for _, p := range m.pages[place : place+int(t.count)] {
			table.Bytes += p.bytes()
			table.Newest = max(table.Newest, p.index)
		}
		place += int(t.count)
		d.Tables = append(d.Tables, table)
	}
	return d
}

// described is a description and the manifest that it is of.
type described struct {
	Description
	of *Manifest
}

// Describe returns the newest snapshot in numbers, whose slices must not be changed. It returns
// false if there is no snapshot, or if the store must be reopened.
//
// The description is kept, because it is asked for several times a second, and adding up the pages
// of 10,000,000 accounts takes 5 ms.
func (s *RaftStore) Describe() (Description, bool) {
	m, err := s.newest()
	if err != nil || m == nil {
		return Description{}, false
	}
	d := s.described.Load()
	if d == nil || d.of != m {
		d = &described{m.Describe(), m}
		s.described.Store(d)
	}
	return d.Description, true
}

// ManifestFile returns the file name of a snapshot's manifest.
func ManifestFile(index, term uint64) string {
	return manifestName(&Manifest{Index: index, Term: term})
}

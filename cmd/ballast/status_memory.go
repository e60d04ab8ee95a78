package main

import (
	"fmt"

	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// memoryView is how much memory a member may use, and how much its state needs.
type memoryView struct {
	LimitBytes   uint64 `json:"limit_bytes"`
	LimitFrom    string `json:"limit_from"`
	UsedBytes    uint64 `json:"used_bytes"`
	StateBytes   uint64 `json:"state_bytes"`
	StartBytes   uint64 `json:"start_bytes"`
	InstallBytes uint64 `json:"install_bytes"`
	// Room is "ample", "low", "tight", "full", or empty if the limit is unknown.
	Room string `json:"room"`
}

func viewMemory(m *ballastv1.MemoryStatus) *memoryView {
	if m == nil {
		return nil
	}
	return &memoryView{
		m.GetLimitBytes(), m.GetLimitFrom(), m.GetUsedBytes(), m.GetStateBytes(), m.GetStartBytes(), m.GetInstallBytes(), words(m.GetRoom().String(), "MEMORY_ROOM_"),
	}
}

// low says that the state is too large for the memory; empty if it is not.
func (v *memoryView) low() string {
	if v.Room == "" || v.Room == "ample" {
		return ""
	}
	return fmt.Sprintf("its memory is %s: its limit is %s%s, a restart needs %s and receiving a snapshot %s: give it more (docs/runbooks/memory-low.md)",
		v.Room, render.Bytes(v.LimitBytes), inBrackets(v.LimitFrom), render.Bytes(v.StartBytes), render.Bytes(v.InstallBytes))
}

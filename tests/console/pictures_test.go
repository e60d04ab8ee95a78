package console

import (
	"errors"
	"flag"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

var pictures = flag.String("pictures", "", "folder into which TestPictures writes")

// TestPictures makes the pictures of the manual.
func TestPictures(t *testing.T) {
	if *pictures == "" {
		t.Skip("To make the pictures, run: make console-pictures")
	}
	folder, err := filepath.Abs(*pictures)
	must(t, err)
	chromium := findBrowser(t)
	t.Run("business", func(t *testing.T) {
		s, g := openBusiness(t), given{Chromium: chromium, Pictures: folder}
		g.Links.First, _ = s.link("--role", "writer", "--user", "support")
		s.browse(t, g)
	})
	t.Run("cluster", func(t *testing.T) { // without a test clock, which would be a finding
		s, g := openShop(t), given{Chromium: chromium, Pictures: folder}
		g.Links.First, _ = s.link()
		g.Asked, g.Other = s.roles(g.Links.First)
		s.browse(t, g)
	})
	must(t, shrink(folder))
}

// shrink gives the pictures in a folder 256 colours, which takes a third of the bytes.
func shrink(folder string) error {
	files, err := filepath.Glob(filepath.Join(folder, "*.png"))
	for _, file := range files {
		err = errors.Join(err, shrinkFile(file))
	}
	return err
}

// paletteOf takes the commonest colours. It skips rare ones that are close to one that it has, so
// that the many greys at the edges of letters leave room for the colours of small labels.
func paletteOf(count map[color.Color]int) (palette color.Palette) {
	const common = 2000 // pixels
	taken := map[[3]uint32]bool{}
	for _, c := range slices.SortedFunc(maps.Keys(count), func(a, b color.Color) int { return count[b] - count[a] }) {
		r, g, b, _ := c.RGBA()
		near := [3]uint32{r >> 12, g >> 12, b >> 12}
		if len(palette) < 256 && (count[c] >= common || !taken[near]) {
			palette, taken[near] = append(palette, c), true
		}
	}
	return palette
}

func shrinkFile(name string) error {
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	full, err := png.Decode(file)
	if err != nil {
		return err
	}
	bounds, count := full.Bounds(), map[color.Color]int{}
	for y := bounds.Min.Y; y < bounds.Max.Y; y++ {
		for x := bounds.Min.X; x < bounds.Max.X; x++ {
			count[full.At(x, y)]++
		}
	}
	small := image.NewPaletted(bounds, paletteOf(count))
	draw.Draw(small, bounds, full, bounds.Min, draw.Src)
	if _, err := file.Seek(0, 0); err != nil {
		return err
	}
	if err := file.Truncate(0); err != nil {
		return err
	}
	return (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(file, small)
}

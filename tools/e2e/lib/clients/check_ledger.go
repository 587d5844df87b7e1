// Checks the files of a QuadRaft ledger with Go's sumdb/tlog and sumdb/note. It follows
// docs/ledger.md, shares no code with the product, and exits with 1 if a check fails.
//
//	check_ledger proof FILE KEY...            every key must have signed
//	check_ledger extension FILE OLDER KEY...
//	check_ledger leaves FILE CHECKPOINT KEY...
package main

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

func check(err error) {
	if err != nil {
		fmt.Println("refused:", err)
		os.Exit(1)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func require(holds bool, what string) {
	if !holds {
		check(fmt.Errorf("expected %s", what))
	}
}

func number(text string) int64 { return must(strconv.ParseInt(text, 10, 64)) }

// A file has some lines before its checkpoint, unless it is a checkpoint.
type file struct {
	lines  []string
	origin string
	tree   tlog.Tree
}

func open(path string, keys []string) *file {
	text, f := string(must(os.ReadFile(path))), &file{}
	if strings.HasPrefix(text, "quadraft ledger ") {
		head, rest, _ := strings.Cut(text, "\n\n")
		f.lines, text = strings.Split(head, "\n")[1:], rest
	}
	require(len(keys) > 0, "a key")
	for _, key := range keys {
		verifier := must(note.NewVerifier(strings.TrimSpace(string(must(os.ReadFile(key))))))
		signed := strings.Split(must(note.Open([]byte(text), note.VerifierList(verifier))).Text, "\n")
		f.origin, f.tree = signed[0], tlog.Tree{N: number(signed[1]), Hash: must(tlog.ParseHash(signed[2]))}
	}
	return f
}

func (f *file) has(name string) bool { return len(f.lines) > 0 && strings.HasPrefix(f.lines[0], name+" ") }

func (f *file) take(name string) string {
	require(f.has(name), "a line "+name)
	value := f.lines[0][len(name)+1:]
	f.lines = f.lines[1:]
	return value
}

func (f *file) path() (hashes []tlog.Hash) {
	for f.has("path") {
		hashes = append(hashes, must(tlog.ParseHash(f.take("path"))))
	}
	return hashes
}

func checkProof(f *file) {
	var leaf string
	if f.has("quad") {
		side, quad, _ := strings.Cut(f.take("quad"), " ")
		salt := must(base64.StdEncoding.DecodeString(f.take("salt")))
		commitment := sha256.Sum256([]byte(string(salt) + side + quad + "\n"))
		position, path := number(f.take("position")), f.path()
		leaf = f.take("leaf")
		words := strings.Split(leaf, " ")
		require(len(salt) == 16 && len(words) == 5, "a salt of 16 bytes, and a leaf with quads")
		root := must(tlog.ParseHash(words[4]))
		check(tlog.CheckRecord(path, number(words[3]), root, position, tlog.RecordHash(commitment[:])))
	} else {
		leaf = f.take("leaf")
	}
	index := number(f.take("index"))
	check(tlog.CheckRecord(f.path(), f.tree.N, f.tree.Hash, index, tlog.RecordHash([]byte(leaf+"\n"))))
}

func checkExtension(f, older *file) {
	require(number(f.take("old")) == older.tree.N && f.origin == older.origin, "the older checkpoint")
	check(tlog.CheckTree(f.path(), f.tree.N, f.tree.Hash, older.tree.N, older.tree.Hash))
}

// Each line is an index and a leaf.
func checkLeaves(text string, checkpoint *file) {
	var stored []tlog.Hash
	reader := tlog.HashReaderFunc(func(indexes []int64) (hashes []tlog.Hash, _ error) {
		for _, index := range indexes {
			hashes = append(hashes, stored[index])
		}
		return hashes, nil
	})
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for index, line := range lines {
		_, leaf, _ := strings.Cut(line, " ")
		stored = append(stored, must(tlog.StoredHashes(int64(index), []byte(leaf+"\n"), reader))...)
	}
	size := int64(len(lines))
	require(tlog.Tree{N: size, Hash: must(tlog.TreeHash(size, reader))} == checkpoint.tree, "the signed root")
}

func main() {
	switch arguments := os.Args[2:]; os.Args[1] {
	case "proof":
		checkProof(open(arguments[0], arguments[1:]))
	case "extension":
		checkExtension(open(arguments[0], arguments[2:]), open(arguments[1], arguments[2:]))
	case "leaves":
		checkLeaves(string(must(os.ReadFile(arguments[0]))), open(arguments[1], arguments[2:]))
	default:
		require(false, "proof, extension or leaves")
	}
}

#include "tools/cli/common/rdf_file.h"

#include <filesystem>

#include "core/http/testing.h"
#include "core/rdf/file_iri.h"
#include "gtest/gtest.h"
#include "tools/cli/common/inputs.h"

namespace quadraft::cli {
namespace {

std::string Write(const std::string& name, const std::string& text) {
  const std::string path = testing::TempDir() + "/" + name;
  std::ofstream(path, std::ios::binary) << text;
  return path;
}

std::string WriteGzip(const std::string& name, const std::string& text) { return Write(name, http::Gzip(text)); }

struct Read {
  Status status;
  size_t quads = 0;
  std::string notes, last;  // `last`: the last quad's line.
};

Read ReadAll(const std::string& path, const FileOptions& options = {}) {
  auto file = RdfFile::Open(path, options);
  if (!file.ok()) return {file.status()};
  Read read;
  (*file)->reader().OnQuad([&read](rdf::Quad&& quad) {
    ++read.quads;
    read.last.clear();
    rdf::AppendNQuad(&read.last, quad);
    return OkStatus();
  });
  while (read.status.ok() && !(*file)->done()) read.status = (*file)->Step();
  EXPECT_TRUE(!read.status.ok() || (*file)->bytes_read() == (*file)->bytes_total());
  read.notes = (*file)->Notes();
  return read;
}

TEST(RdfFileTest, PlainAndCompressed) {
  std::string text;
  for (int i = 0; i < 50'000; ++i) StrAppend(&text, "<http://e/s", i, "> <http://e/p> \"value ", i, "\" .\n");
  for (const std::string& path : {Write("a.nt", text), WriteGzip("a.nt.gz", text), WriteGzip("a.ttl.GZ", text)}) {
    const Read read = ReadAll(path);
    EXPECT_TRUE(read.status.ok()) << ToString(read.status);
    EXPECT_EQ(read.quads, 50'000u) << path;
  }
}

TEST(RdfFileTest, ErrorsNameTheFileAndShowTheLine) {
  const Read read = ReadAll(Write("bad.nt", "<http://e/s> <http://e/p> <http://e/o> .\n<http://e/s> oops\n"));
  EXPECT_EQ(read.quads, 1u);
  const std::string message = Message(read.status);
  EXPECT_NE(message.find("bad.nt: line 2, column 14: found 'o'"), std::string::npos) << message;
  EXPECT_TRUE(message.ends_with("\n  <http://e/s> oops\n               ^")) << message;
  EXPECT_NE(Message(ReadAll(WriteGzip("bad.nt.gz", "oops")).status).find("bad.nt.gz: line 1, column 1"), std::string::npos);
  EXPECT_NE(Message(ReadAll(Write("cut.nt.gz", "\x1F\x8B")).status).find("cut off"), std::string::npos);
  EXPECT_NE(Message(ReadAll(Write("a.txt", "")).status).find("its syntax is unknown"), std::string::npos);
  EXPECT_EQ(Message(ReadAll("/nowhere/a.nt").status), "/nowhere/a.nt: no such file");
}

TEST(RdfFileTest, ContextsAreGiven) {
  const std::string context = Write("context.json", R"({"@context": {"name": "http://e/name"}})");
  const std::string document = Write("a.jsonld", R"({"@context": "http://e/c?a=b", "name": "x"})");
  const auto contexts = FileContexts::Of({"http://e/c?a=b=" + context});
  ASSERT_TRUE(contexts.ok()) << ToString(contexts.status());
  EXPECT_EQ(ReadAll(document, {.reader = {.contexts = &*contexts}}).quads, 1u);
  const FileContexts none;
  EXPECT_NE(Message(ReadAll(document, {.reader = {.contexts = &none}}).status).find("add --context http://e/c?a=b=FILE"), std::string::npos);
  EXPECT_FALSE(FileContexts::Of({"http://e/c"}).ok());
  EXPECT_FALSE(FileContexts::Of({"http://e/c=/nowhere"}).ok());
}

// RFC 8089: a name is no host, and what IRIs must escape is escaped.
TEST(RdfFileTest, RelativeIrisBeginAtTheFile) {
  const std::string turtle = "<> <http://e/p> <other> .", folder = testing::TempDir() + "/my {data}";
  std::filesystem::create_directories(folder);
  std::ofstream(folder + "/onto (1)#?.ttl") << turtle;
  const std::string base = BaseIriOf(folder + "/");
  EXPECT_TRUE(base.starts_with("file:///") && base.ends_with("/my%20%7Bdata%7D/")) << base;
  EXPECT_EQ(ReadAll(folder + "/onto (1)#?.ttl").last, StrCat("<", base, "onto%20(1)%23%3F.ttl> <http://e/p> <", base, "other> .\n"));
  EXPECT_EQ(ReadAll(folder + "/../my {data}/./onto (1)#?.ttl").last, StrCat("<", base, "onto%20(1)%23%3F.ttl> <http://e/p> <", base, "other> .\n"));
  EXPECT_EQ(ReadAll(folder + "/onto (1)#?.ttl", {.reader = {.base = "http://e/x/y"}}).last, "<http://e/x/y> <http://e/p> <http://e/x/other> .\n");
  std::error_code error;
  EXPECT_EQ(BaseIriOf("a.ttl"), rdf::FileIri((std::filesystem::current_path(error) / "a.ttl").string()));
}

TEST(RdfFileTest, SyntaxAndCompressionWhateverTheName) {
  const std::string text = "<http://e/s> <http://e/p> <http://e/o> .\n";
  EXPECT_EQ(ReadAll(Write("a.txt", text), {.syntax = rdf::Syntax::kTurtle}).quads, 1u);
  EXPECT_EQ(ReadAll(WriteGzip("a.nt", text)).quads, 1u);
  EXPECT_EQ(ReadAll(Write("empty.ttl", "")).quads, 0u);
  EXPECT_EQ(*SyntaxByName("turtle"), rdf::Syntax::kTurtle);
  EXPECT_EQ(*SyntaxByName(".nq"), rdf::Syntax::kNQuads);
  EXPECT_EQ(*SyntaxByName("application/ld+json"), rdf::Syntax::kJsonLd);
  EXPECT_FALSE(SyntaxByName("csv").ok());
}

TEST(RdfFileTest, SaysWhatIsLeftOut) {
  const std::string bad = Write("some.nt", "oops\n<http://e/s> <http://e/p> <http://e/o> .\n<a b> .\n");
  EXPECT_FALSE(ReadAll(bad).status.ok());
  const Read skipped = ReadAll(bad, {.skip_bad_lines = true});
  EXPECT_EQ(skipped.quads, 1u);
  EXPECT_NE(skipped.notes.find("some.nt: 2 bad lines were left out:\n  line 1, column 1: found 'o'"), std::string::npos) << skipped.notes;
  const Read json = ReadAll(Write("b.jsonld", R"({"@id": "http://e/a b", "http://e/p": ["x", "y"], "http://e/q": {"@id": "http://e/c", "http://e/r": 1}})"));
  EXPECT_EQ(json.quads, 1u);
  EXPECT_NE(json.notes.find("b.jsonld: 3 triples were left out"), std::string::npos) << json.notes;
  EXPECT_EQ(ReadAll(Write("c.jsonld", R"({"@id": "c", "http://e/p": "x"})")).notes, "");
}

TEST(InputsTest, FoldersAreAllThatIsBelowThem) {
  const std::string folder = testing::TempDir() + "/inputs";
  std::filesystem::create_directories(folder + "/b/.git");
  for (const char* name : {"/z.ttl", "/b/a.nt.gz", "/b/README", "/b/.git/x.ttl", "/.hidden.nt"}) std::ofstream(folder + name) << "";
  const auto inputs = Inputs::Find({.paths = {folder, folder + "/b/README"}});
  ASSERT_TRUE(inputs.ok()) << ToString(inputs.status());
  EXPECT_EQ(inputs->files, (std::vector<std::string>{folder + "/b/a.nt.gz", folder + "/z.ttl", folder + "/b/README"}));
  EXPECT_EQ(inputs->others, 1u);
  EXPECT_FALSE(Inputs::Find({.paths = {folder + "/b/.git/../../b/.git/.."}, .syntax = "csv"}).ok());
  EXPECT_FALSE(Inputs::Find({.paths = {"a"}, .base = "a b"}).ok());
  EXPECT_FALSE(Inputs::Find({.paths = {"-", "-"}}).ok());
}

TEST(InputsTest, LinksAreFollowedAndEachFolderIsReadOnce) {
  namespace fs = std::filesystem;
  const std::string root = testing::TempDir() + "/links", data = root + "/data", elsewhere = root + "/elsewhere";
  fs::remove_all(root);
  for (const std::string& folder : {data + "/real", data + "/.cache", elsewhere}) fs::create_directories(folder);
  for (const std::string& file : {data + "/real/one.nt.bz2", elsewhere + "/two.nt.xz", root + "/beside.nt"}) std::ofstream(file) << "";
  fs::create_directory_symlink("real", data + "/alias");
  fs::create_directory_symlink("../elsewhere", data + "/more");
  fs::create_directory_symlink("../data", elsewhere + "/back");
  fs::create_directory_symlink("..", data + "/up");
  fs::create_symlink("../unmounted", data + "/disk");

  const Inputs inputs = Inputs::Find({.paths = {data}}).value();
  EXPECT_EQ(inputs.files, (std::vector{data + "/more/two.nt.xz", data + "/real/one.nt.bz2"}));
  const std::string notes = NotesOnFolders(inputs, "");
  for (const char* note : {"/.cache was left out: it is hidden", "/disk was left out: the link is broken", "/up was left out: it links to a folder that contains it",
                           "/alias was left out: it is the same folder as", "/more/back was left out: it is the same folder as"})
    EXPECT_NE(notes.find(data + note), std::string::npos) << notes;
  EXPECT_EQ(Inputs::Find({.paths = {data, elsewhere}}).value().files, (std::vector{data + "/real/one.nt.bz2", elsewhere + "/two.nt.xz"}));

  fs::create_symlink("../missing.nt", data + "/three.nt");
  EXPECT_TRUE(Message(Inputs::Find({.paths = {data}}).status()).starts_with(data + "/three.nt: the link is broken"));
}

TEST(InputsTest, LeavingOutEverythingIsAnError) {
  const auto read = [](const std::vector<std::string>& paths) {
    return ReadAllQuads(Inputs::Find({.paths = paths, .skip_bad_lines = true}).value(), [](rdf::Quad&&) { return OkStatus(); });
  };
  const std::string bad = Write("all_bad.ttl", "oops .");
  EXPECT_EQ(Message(read({bad})), "everything in the input was left out");
  EXPECT_TRUE(read({bad, Write("good.ttl", "<a:s> <a:p> 1 .")}).ok());
  EXPECT_TRUE(read({Write("comment.ttl", "# nothing")}).ok());
  EXPECT_NE(Message(read({Write("bad.rdf", "<a")})).find("--skip-bad-lines applies only to"), std::string::npos);
  EXPECT_NE(Message(read({Write("zip.nt", "PK\x03\x04")})).find("it is packed with zip"), std::string::npos);
}

TEST(InputsTest, EqualContentHasEqualHashes) {
  const std::string text(3 << 20, 'x');
  EXPECT_EQ(*HashOfFile(Write("h1", text)), *HashOfFile(Write("h2", text)));
  EXPECT_NE(*HashOfFile(Write("h1", text)), *HashOfFile(Write("h2", text + "x")));
  EXPECT_FALSE(HashOfFile("/nowhere").ok());
}

}  // namespace
}  // namespace quadraft::cli

// generate: data of published benchmarks as N-Triples, the same bytes for the same seed, and their queries with parameters drawn for that data.
//
//   bazel run //tools/bench:generate -- lubm --triples 1000000 --out lubm.nt
//   bazel run //tools/bench:generate -- bsbm --triples 1000000 --queries tools/bench/peers/bsbm-explore.txt --draws 10
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

#include "CLI/CLI.hpp"
#include "core/base/strings.h"
#include "tools/bench/data/benchmarks.h"
#include "tools/bench/data/query_table.h"
#include "tools/bench/data/tpch_files.h"

namespace quadraft::bench {
namespace {

struct Options {
  std::string benchmark, out = "-", queries, tables, counts;
  uint64_t triples = 100'000, seed = 1, draws = 1;
};

int Complain(const std::string& what) {
  fprintf(stderr, "generate: %s\n", what.c_str());
  return 1;
}

// Counts the triples by their predicate, and those of rdf:type by their predicate and class.
class TripleCounter {
 public:
  void Add(std::string_view lines) {
    for (size_t begin = 0, end = 0; begin < lines.size(); begin = end + 1) {
      end = lines.find('\n', begin);
      AddLine(lines.substr(begin, end - begin));
    }
  }
  const auto& counts() const { return counts_; }

 private:
  // LUBM repeats a triple for a person with two degrees of one university, within so many lines.
  static constexpr size_t kRecentLines = 32;

  void AddLine(std::string_view line) {
    const size_t hash = std::hash<std::string_view>()(line);
    if (std::ranges::find(recent_, hash) != recent_.end()) return;
    recent_[lines_++ % kRecentLines] = hash;
    const size_t begin = line.find(' ') + 1;
    size_t end = line.find(' ', begin);
    if (line.substr(begin, end - begin) == type_) end = line.find(' ', end + 1);
    const std::string_view key = line.substr(begin, end - begin);
    const auto known = counts_.find(key);
    ++(known != counts_.end() ? known->second : counts_[std::string(key)]);
  }

  const std::string type_ = StrCat("<", kRdf, "type>");
  std::array<size_t, kRecentLines> recent_{};
  uint64_t lines_ = 0;
  std::map<std::string, uint64_t, std::less<>> counts_;
};

Status WriteData(const Benchmark& benchmark, const Options& options, const TripleWriter::Sink& sink) {
  std::ofstream file;
  if (!options.counts.empty()) file.open(options.counts);
  if (!file) return Unavailable(options.counts, ": ", strerror(errno));
  TripleCounter counter;
  TripleWriter out([&](std::string_view lines) {
    if (file.is_open()) counter.Add(lines);
    sink(lines);
  });
  benchmark.generate(options.triples, options.seed, &out);
  out.Flush();
  fprintf(stderr, "generate: %llu triples of %s\n", static_cast<unsigned long long>(out.triples()), options.benchmark.c_str());
  for (const auto& [key, count] : counter.counts()) file << count << ' ' << key << '\n';
  return !file.is_open() || file.flush() ? OkStatus() : Unavailable(options.counts, ": ", strerror(errno));
}

Status WriteTables(const Options& options, const TripleWriter::Sink& sink) {
  TripleWriter out(sink);
  QR_RETURN_IF_ERROR(ConvertTpchFiles(options.tables, &out));
  out.Flush();
  fprintf(stderr, "generate: %llu triples from %s\n", static_cast<unsigned long long>(out.triples()), options.tables.c_str());
  return OkStatus();
}

// The file again, each query `draws` times under its name.
Status WriteQueries(const Benchmark& benchmark, const Options& options, const TripleWriter::Sink& sink) {
  std::ifstream file(options.queries);
  if (!file) return NotFound(options.queries, ": ", strerror(errno));
  std::stringstream text;
  text << file.rdbuf();
  if (options.queries.ends_with(".tsv")) {  // Sparqloscope's format, which has no parameters.
    QR_ASSIGN_OR_RETURN(const std::vector<NamedQuery> table, ReadQueryTable(text.str()));
    for (const NamedQuery& query : table) sink(StrCat("\n## ", query.name, "\n", query.text, "\n"));
    return OkStatus();
  }
  const QueryFile queries = ReadQueryFile(text.str());
  const DrawParameters draw = benchmark.parameters(options.triples, options.seed);
  Random random(options.seed, "queries");
  sink(queries.prefixes);
  for (const NamedQuery& query : queries.queries) {
    for (uint64_t i = 0; i < options.draws; ++i) {
      QR_ASSIGN_OR_RETURN(const std::string filled, FilledIn(query.text, draw(&random)));
      sink(StrCat("\n## ", query.name, "\n", filled));
    }
  }
  return OkStatus();
}

int Run(const Options& options) {
  const Benchmark& benchmark = *FindBenchmark(options.benchmark);
  if (!options.tables.empty() && benchmark.name != "tpch") return Complain("--tables applies only to tpch");
  FILE* const file = options.out == "-" ? stdout : fopen(options.out.c_str(), "wb");
  if (file == nullptr) return Complain(StrCat(options.out, ": ", strerror(errno)));
  bool written = true;
  const auto sink = [&](std::string_view text) { written = written && fwrite(text.data(), 1, text.size(), file) == text.size(); };
  if (!options.tables.empty()) {
    if (const Status done = WriteTables(options, sink); !done.ok()) return Complain(Message(done));
  } else if (options.queries.empty()) {
    if (const Status done = WriteData(benchmark, options, sink); !done.ok()) return Complain(Message(done));
  } else if (const Status done = WriteQueries(benchmark, options, sink); !done.ok()) {
    return Complain(Message(done));
  }
  if (fflush(file) != 0 || !written || (file != stdout && fclose(file) != 0)) return Complain(StrCat(options.out, ": ", strerror(errno)));
  return 0;
}

}  // namespace
}  // namespace quadraft::bench

int main(int argc, char** argv) {
  // Under `bazel run` a file's name is relative to where the command was typed.
  if (const char* folder = getenv("BUILD_WORKING_DIRECTORY"); folder != nullptr && chdir(folder) != 0) {
    fprintf(stderr, "generate: cannot enter %s\n", folder);
    return 1;
  }
  CLI::App app("Data of published benchmarks as N-Triples, and their queries");
  quadraft::bench::Options options;
  std::vector<std::string> names;
  std::string what;
  for (const auto& benchmark : quadraft::bench::Benchmarks()) {
    names.emplace_back(benchmark.name);
    quadraft::StrAppend(&what, what.empty() ? "" : "; ", benchmark.name, ": ", benchmark.what);
  }
  app.add_option("benchmark", options.benchmark, what)->required()->check(CLI::IsMember(names));
  app.add_option("--triples", options.triples, "About so many")->capture_default_str();
  app.add_option("--seed", options.seed)->capture_default_str();
  app.add_option("--out,-o", options.out, "File; -: standard output")->capture_default_str();
  app.add_option("--queries", options.queries, "Instead of data: the queries of this file, with parameters for the data of these triples and this seed");
  app.add_option("--draws", options.draws, "With --queries: each query so often, with other parameters")->capture_default_str();
  app.add_option("--tables", options.tables, "With tpch: convert the .tbl files of this folder instead of generating data")
      ->check(CLI::ExistingDirectory)
      ->excludes("--triples", "--seed", "--queries");
  app.add_option("--counts", options.counts, "Also write to this file how many triples each predicate has, and each class")->excludes("--queries", "--tables");
  CLI11_PARSE(app, argc, argv);
  return quadraft::bench::Run(options);
}

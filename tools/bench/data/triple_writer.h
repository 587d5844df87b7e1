// N-Triples, written as they are made: what the generators beside it share.
//
//   TripleWriter out([&](std::string_view text) { fwrite(text.data(), 1, text.size(), file); });
//   out.Link("http://a/s", "http://a/p", "http://a/o");
//   out.Flush();
//
// A subject or object that starts with "_:" is a blank node, every other one an IRI that needs no escapes.
#ifndef QUADRAFT_TOOLS_BENCH_DATA_TRIPLE_WRITER_H_
#define QUADRAFT_TOOLS_BENCH_DATA_TRIPLE_WRITER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace quadraft::bench {

inline constexpr std::string_view kRdf = "http://www.w3.org/1999/02/22-rdf-syntax-ns#";
inline constexpr std::string_view kXsd = "http://www.w3.org/2001/XMLSchema#";

class TripleWriter {
 public:
  using Sink = std::function<void(std::string_view text)>;
  explicit TripleWriter(Sink sink) : sink_(std::move(sink)) {}

  void Link(std::string_view subject, std::string_view predicate, std::string_view object);
  void Text(std::string_view subject, std::string_view predicate, std::string_view text);  // No quotes, backslashes or line ends in it.
  void Integer(std::string_view subject, std::string_view predicate, int64_t value);
  void Typed(std::string_view subject, std::string_view predicate, std::string_view text, std::string_view datatype);
  void Tagged(std::string_view subject, std::string_view predicate, std::string_view text, std::string_view language);
  // Puts the following triples into this graph, which makes the output N-Quads. An empty name
  // stands for the default graph.
  void SetGraph(std::string_view graph) { graph_ = graph; }
  void Flush();  // Before the end: what is still held goes to the sink.

  uint64_t triples() const { return triples_; }

 private:
  void Begin(std::string_view subject, std::string_view predicate);
  void Node(std::string_view node);
  void End();

  const Sink sink_;
  std::string buffer_;
  std::string graph_;
  uint64_t triples_ = 0;
};

}  // namespace quadraft::bench

#endif  // QUADRAFT_TOOLS_BENCH_DATA_TRIPLE_WRITER_H_

#include "tools/bench/data/triple_writer.h"

namespace quadraft::bench {
namespace {

constexpr size_t kBufferBytes = 1 << 20;

}  // namespace

void TripleWriter::Node(std::string_view node) {
  if (node.starts_with("_:")) {
    buffer_.append(node);
  } else {
    buffer_.append("<").append(node).append(">");
  }
  buffer_.push_back(' ');
}

void TripleWriter::Begin(std::string_view subject, std::string_view predicate) {
  Node(subject);
  Node(predicate);
}

void TripleWriter::End() {
  if (!graph_.empty()) Node(graph_);
  buffer_.append(".\n");
  ++triples_;
  if (buffer_.size() >= kBufferBytes) Flush();
}

void TripleWriter::Link(std::string_view subject, std::string_view predicate, std::string_view object) {
  Begin(subject, predicate);
  Node(object);
  End();
}

void TripleWriter::Text(std::string_view subject, std::string_view predicate, std::string_view text) {
  Begin(subject, predicate);
  buffer_.append("\"").append(text).append("\" ");
  End();
}

void TripleWriter::Integer(std::string_view subject, std::string_view predicate, int64_t value) {
  Begin(subject, predicate);
  buffer_.append("\"").append(std::to_string(value)).append("\"^^<http://www.w3.org/2001/XMLSchema#integer> ");
  End();
}

void TripleWriter::Typed(std::string_view subject, std::string_view predicate, std::string_view text, std::string_view datatype) {
  Begin(subject, predicate);
  buffer_.append("\"").append(text).append("\"^^<").append(datatype).append("> ");
  End();
}

void TripleWriter::Tagged(std::string_view subject, std::string_view predicate, std::string_view text, std::string_view language) {
  Begin(subject, predicate);
  buffer_.append("\"").append(text).append("\"@").append(language).append(" ");
  End();
}

void TripleWriter::Flush() {
  sink_(buffer_);
  buffer_.clear();
}

}  // namespace quadraft::bench

// JSON-LD 1.1 (W3C Recommendation, 16 July 2020) behind the interface of every other syntax. Not
// streaming: a context may stand behind what it is for, so the whole document is held, up to
// kJsonLdBytesMax; its quads come from Finish.
#ifndef QUADRAFT_CORE_RDF_JSONLD_READER_H_
#define QUADRAFT_CORE_RDF_JSONLD_READER_H_

#include <cstdint>
#include <string>

#include "core/rdf/syntax.h"

namespace quadraft::rdf::jsonld {

class JsonLdReader : public Reader {
 public:
  explicit JsonLdReader(const ReaderOptions& options) : options_(options) {}
  void OnQuad(QuadHandler handler) override { handler_ = std::move(handler); }
  Status Feed(std::string_view bytes) override;
  Status Finish() override;
  // After Finish: triples that the algorithm leaves out without an error, since an IRI in them is
  // relative or none, or a language tag is none.
  uint64_t left_out() const { return left_out_; }
  // After Finish: whether the document has keys or values, and none of its keys is an IRI.
  bool is_plain_json() const { return is_plain_json_; }
  // After Finish: a sentence about either loss. It is empty when there was none.
  std::string DescribeLosses() const;

 private:
  Status Read();

  const ReaderOptions options_;
  QuadHandler handler_;
  std::string text_;
  Status status_;
  bool finished_ = false;
  uint64_t left_out_ = 0;
  bool is_plain_json_ = false;
};

}  // namespace quadraft::rdf::jsonld

#endif  // QUADRAFT_CORE_RDF_JSONLD_READER_H_

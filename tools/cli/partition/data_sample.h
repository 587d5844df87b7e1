// A uniform sample of a stream of quads, in bounded memory. The same input gives the same sample.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_DATA_SAMPLE_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_DATA_SAMPLE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "core/rdf/term.h"

namespace quadraft::cli {

// Returns the empty text if the encoded term is no IRI.
inline std::string_view IriOfEncoded(std::string_view term) {
  return term.starts_with(static_cast<char>(rdf::TermKind::kIri)) ? term.substr(1)
                                                                  : std::string_view();
}

class DataSample {
 public:
  static constexpr size_t kQuadsByDefault = 500'000;

  // The terms are encoded as by rdf::EncodeTerm.
  struct Quad {
    std::string subject, predicate;
    // This is the object, if that is a subject too. Otherwise it is empty.
    std::string target;
    // This is the predicate of the preceding quad of the input, if that has the same subject.
    std::string sibling;
    // If the sample lacks quads, a locality plan is judged by some that it was not fitted to.
    bool held_out = false;
  };

  explicit DataSample(size_t quads_max = kQuadsByDefault);

  void Add(const rdf::Quad& quad);
  // Call this before Finish if the stream was itself only a sample of the data.
  void MarkPartial() { is_partial_ = true; }
  // Call this once after the last quad. It sorts the sample by subject.
  void Finish();

  const std::vector<Quad>& quads() const { return quads_; }
  bool is_complete() const { return !is_partial_ && seen_ == quads_.size(); }
  uint64_t seen() const { return seen_; }

 private:
  const size_t quads_max_;
  Random random_{1, "partition/sample"};
  std::vector<Quad> quads_;
  uint64_t seen_ = 0;
  bool is_partial_ = false;
  std::string last_subject_, last_predicate_;
  // This is a Bloom filter of all subjects.
  std::vector<bool> subjects_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_DATA_SAMPLE_H_

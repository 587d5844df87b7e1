// The model of the whole product: what a caller sees of the stored quads, what its requests mean,
// and which states the shapes allow. These are pure functions over the oracle's datasets. They
// share only the SPARQL parser and the stored form of graph names with the product.
#ifndef QUADRAFT_SIM_EVERYTHING_MODEL_H_
#define QUADRAFT_SIM_EVERYTHING_MODEL_H_

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "sim/everything/metadata_log.h"
#include "sim/oracle/oracle.h"

namespace quadraft::sim::everything {

// Every query and update begins with this.
inline constexpr std::string_view kPrologue =
    "PREFIX : <urn:e:> PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#> "
    "PREFIX sh: <http://www.w3.org/ns/shacl#> PREFIX text: <http://jena.apache.org/text#> ";
inline constexpr std::string_view kShapesGraph = "http://rdf4j.org/schema/rdf4j#SHACLShapeGraph";
// This IRI stands only in a graph that no user has a grant for.
inline constexpr std::string_view kSecret = "urn:e:secret";

struct Caller {
  std::string dataset = "ds";
  // The name of a user's token. It is empty for the admin, and in a cluster without logins.
  std::string token;
  // This is empty if the requests state none.
  std::string purpose = {};
};

// A query or an update. The oracle knows neither inference nor searches, so it gets texts that say
// the same without them.
struct Text {
  std::string sent;
  // These are for a dataset without and with inference. An empty one is like the one before it.
  std::string plain = {}, inferred = {};
};

// One caller under one state of the metadata.
class Standpoint {
 public:
  Standpoint(const Metadata& metadata, const Caller& caller);

  // Returns false if the caller has no login, its dataset is missing, or it may read nothing there.
  bool IsAdmitted() const { return admitted_; }
  // The default graph has the empty name.
  bool May(auth::Action action, const std::string& graph) const;
  const std::string& dataset_id() const { return dataset_.id; }

  // Returns the graphs of the caller's dataset that it may read, under their own names.
  oracle::Dataset Visible(const oracle::Dataset& stored) const;
  // Returns an empty text if `answer` is right, and otherwise what is wrong.
  std::string Contradiction(const Text& query, const oracle::Dataset& stored,
                            const oracle::Answer& answer) const;
  // Returns all stored quads after the update, which writes only graphs that the caller can read.
  oracle::Dataset After(const Text& update, oracle::Dataset stored) const;

 private:
  std::string MeaningOf(const Text& text) const;

  Metadata::Dataset dataset_;
  bool admitted_ = false;
  // The allowed actions by graph, or nullopt for a caller who may do everything.
  std::optional<std::map<std::string, unsigned>> actions_;
};

// Returns what violates the shapes of StoreShapes (requests.h) in the dataset with that id.
std::set<std::string> ViolationsIn(const oracle::Dataset& stored, const std::string& dataset_id);

// Returns the quads of `a` that `b` lacks.
std::vector<rdf::Quad> Without(const oracle::Dataset& a, const oracle::Dataset& b);
// Returns the first few quads that `after` adds to `before` or takes from it, for a message.
std::string DescribeChange(const oracle::Dataset& before, const oracle::Dataset& after);

}  // namespace quadraft::sim::everything

#endif  // QUADRAFT_SIM_EVERYTHING_MODEL_H_

// Random queries that consist of stars, in the vocabulary of a Generator with default options.
//
// A Generator seldom gives several patterns one subject, or joins them so that rows remain. These
// queries do, and so reach what shards evaluate themselves (sparql/fragment).
#ifndef QUADRAFT_SIM_ORACLE_STAR_GENERATOR_H_
#define QUADRAFT_SIM_ORACLE_STAR_GENERATOR_H_

#include <string>
#include <vector>

#include "core/env/random.h"

namespace quadraft::sim::oracle {

class StarGenerator {
 public:
  explicit StarGenerator(Random* random) : random_(*random) {}

  std::string Query();

 private:
  std::string Pick(const std::vector<std::string>& choices);
  std::string Iri(char kind, int count);
  std::string Fresh();
  std::string Known() { return Pick(known_); }
  std::string Triple(const std::string& subject);
  std::string Star(const std::string& center);
  std::string Condition();
  std::string Aggregate();
  // Returns a star or more, which mostly shares a variable with what came before.
  std::string Linked(int depth);
  std::string Element(int depth);
  std::string SubSelect();

  Random& random_;
  std::vector<std::string> known_;
  int variables_ = 0;
};

}  // namespace quadraft::sim::oracle

#endif  // QUADRAFT_SIM_ORACLE_STAR_GENERATOR_H_

// What the readers and writers of the four formats share. They see positions in the literal's order
// of axes, and literal.cc checks and swaps those.
#ifndef QUADRAFT_CORE_GEO_FORMATS_H_
#define QUADRAFT_CORE_GEO_FORMATS_H_

#include <span>
#include <string>
#include <string_view>

#include "core/geo/geometry.h"

namespace quadraft::geo {

StatusOr<Geometry> ReadWkt(std::string_view text);
StatusOr<Geometry> ReadGeoJson(std::string_view text);
StatusOr<Geometry> ReadGml(std::string_view text);
StatusOr<Geometry> ReadKml(std::string_view text);

std::string WriteWkt(const Geometry& geometry);
std::string WriteGeoJson(const Geometry& geometry);
std::string WriteGml(const Geometry& geometry);
std::string WriteKml(const Geometry& geometry);

// A cursor over a text. Each method first skips white space.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : text_(text) {}

  // Returns 0 at the end.
  char Peek();
  bool AtEnd() { return Peek() == 0 && at_ == text_.size(); }
  bool Accept(char wanted);
  Status Expect(char wanted);
  // Returns the next letters, which may be none.
  std::string_view Word();
  bool AtNumber();
  // The number's magnitude is at most kCoordinateMax.
  StatusOr<double> Number();
  // Returns InvalidArgument with the place and what stands there.
  Status Unexpected(std::string_view expected);

  std::string_view rest() const { return text_.substr(at_); }
  size_t offset() const { return at_; }
  void MoveTo(size_t offset) { at_ = offset; }

 private:
  std::string_view text_;
  size_t at_ = 0;
};

// Counts the vertices and members of one literal while it is read.
class SizeLimit {
 public:
  Status AddVertex();
  Status AddMember(int depth);

 private:
  size_t vertices_ = 0, members_ = 0;
};

// Appends a position of two or three numbers to `path`, and notes a third in geometry->has_z.
Status AddPosition(std::span<const double> numbers, Shape* path, Geometry* geometry,
                   SizeLimit* limit);

// Appends the shortest digits that read back as the same number.
void AppendNumber(std::string* out, double number);
// Appends x, y and perhaps z of each position, with these separators.
void AppendPositions(std::string* out, const Shape& path, bool has_z, std::string_view within,
                     std::string_view between);

// Tells the Budget about every so many vertices, members or elements, of which `count` were read.
Status ChargeParsed(size_t count, size_t bytes_each);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_FORMATS_H_

// The reader of Turtle and TriG that leaves bad statements out (skipping_reader.h).
//
// It holds the quads of a statement until the statement has ended. After an error it drops them,
// and discards tokens up to the next full stop. An error that leaves the prefixes, the base or the
// current graph in doubt ends the reading, because the quads behind it could be wrong ones.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/rdf/turtle_reader.h"

namespace quadraft::rdf {
namespace {

// Finding the line of an error takes time in proportion to the text that is being consumed.
constexpr size_t kFeedBytesMax = 4096;
// The quads of a statement are handed out before its end once they take this much memory.
constexpr size_t kHeldBytesMax = 64u << 20;

constexpr std::string_view kSpaces = " \t\r\n";
constexpr std::string_view kLineEnds = "\r\n";
constexpr size_t kNotFound = std::string_view::npos;

// Returns the first position from `at` on that has one of `stops` and is not escaped.
size_t FindUnescaped(std::string_view text, size_t at, std::string_view stops) {
  for (; at < text.size(); ++at) {
    if (stops.find(text[at]) != kNotFound) return at;
    if (text[at] == '\\' && at + 1 < text.size() && kSpaces.find(text[at + 1]) == kNotFound) ++at;
  }
  return kNotFound;
}

// The extent of a token that the lexer has refused.
struct BadToken {
  // This is kNotFound if the token reaches the end of the text.
  size_t size = kNotFound;
  // The token has its closing quote or '>', so its braces and full stops are only text.
  bool is_closed = false;
};

BadToken MeasureBadToken(std::string_view text) {
  const char first = text.front();
  if (first == '#') return {text.find_first_of(kLineEnds), true};
  if (text.starts_with("\"\"\"") || text.starts_with("'''")) {
    size_t at = 2;
    do {
      at = FindUnescaped(text, at + 1, text.substr(0, 1));
    } while (at != kNotFound && text.substr(at, 3) != text.substr(0, 3));
    return {at == kNotFound ? at : at + 3, true};
  }
  if (first != '<' && first != '"' && first != '\'')
    return {FindUnescaped(text, 1, " \t\r\n\"'<{}"), false};
  const std::string stops = std::string(kLineEnds) + (first == '<' ? '>' : first);
  const size_t at = FindUnescaped(text, 1, stops);
  if (at != kNotFound && text[at] == stops.back()) return {at + 1, true};
  return {at, false};
}

size_t BytesOfTerm(const Term& term) {
  return term.value.size() + term.datatype.size() + term.language.size();
}

}  // namespace

class SkippingTurtleReader final : public TurtleReader {
 public:
  SkippingTurtleReader(bool trig, const ReaderOptions& options,
                       std::function<void(const std::string&)> on_bad)
      : TurtleReader(trig, options), on_bad_(std::move(on_bad)) {
    ReaderBase::OnQuad([this](Quad&& quad) {
      held_bytes_ += sizeof(Quad) + BytesOfTerm(quad.subject) + BytesOfTerm(quad.predicate) +
                     BytesOfTerm(quad.object) + BytesOfTerm(quad.graph);
      held_.push_back(std::move(quad));
      return OkStatus();
    });
  }

  void OnQuad(QuadHandler handler) override { receiver_ = std::move(handler); }

  Status Feed(std::string_view bytes) override {
    do {
      QR_RETURN_IF_ERROR(ReaderBase::Feed(bytes.substr(0, kFeedBytesMax)));
      bytes.remove_prefix(std::min(kFeedBytesMax, bytes.size()));
    } while (!bytes.empty());
    return OkStatus();
  }

 private:
  StatusOr<size_t> Consume(std::string_view text, bool final) override {
    text_ = text;
    const char* p = text.data();
    const char* const end = p + text.size();
    Token token;
    while (true) {
      const TurtleLexer::Result result = lexer_.Next(&p, end, final, &token);
      size_t skipped = 0;
      if (result == TurtleLexer::Result::kToken) {
        QR_RETURN_IF_ERROR(error_.ok() ? Read(token) : Discard(token));
        if (token.kind == TokenKind::kEnd) return text.size();
        continue;
      }
      if (result == TurtleLexer::Result::kBad) {
        QR_ASSIGN_OR_RETURN(skipped, SkipBadToken(std::string_view(p, end), final));
      }
      if (skipped == 0) return static_cast<size_t>(p - text.data());
      p += skipped;
    }
  }

  bool IsBetweenStatements() {
    return frames_.size() == 1 &&
           (top().state == State::kStatement || top().state == State::kInGraph);
  }

  bool IsInDirective() {
    const State state = top().state;
    return state == State::kPrefixName || state == State::kPrefixIri || state == State::kBaseIri ||
           state == State::kVersion || state == State::kDirectiveDot;
  }

  Status Read(const Token& token) {
    const Status status = Step(token);
    if (!status.ok()) {
      QR_RETURN_IF_ERROR(BeginSkipping(status, token.kind == TokenKind::kAt));
      return Discard(token);
    }
    const bool has_ended = IsBetweenStatements();
    if (has_ended) directive_is_guessed_ = false;
    if (!has_ended && held_bytes_ <= kHeldBytesMax) return OkStatus();
    released_ = has_ended ? 0 : released_ + held_.size();
    for (Quad& quad : held_) {
      if (receiver_) QR_RETURN_IF_ERROR(receiver_(std::move(quad)));
    }
    held_.clear();
    held_bytes_ = 0;
    return OkStatus();
  }

  // Drops the current statement. `at_sign` says that the offending token begins with '@'.
  Status BeginSkipping(const Status& error, bool at_sign) {
    error_ = error;
    const bool in_directive = IsInDirective() || (at_sign && IsBetweenStatements());
    if (in_directive && !directive_is_guessed_) return Refuse("a bad directive");
    if (top().state == State::kGraphOpen) return Refuse("a graph without its '{'");
    directive_is_guessed_ = false;
    held_.clear();
    held_bytes_ = 0;
    frames_.assign(1, Frame());
    if (in_graph_) top().state = State::kInGraph;
    owed_ = has_reifier_ = false;
    literal_ = Literal::kNone;
    return OkStatus();
  }

  Status Refuse(std::string_view what) const {
    return {error_.code(), Absl(StrCat(Message(error_), "; ", what,
                                       " cannot be skipped, because it affects what follows"))};
  }

  void EndSkipping(const char* at) {
    std::string what = StrCat(Message(error_), " (left out up to ", PlaceOf(text_, at));
    if (released_ > 0) StrAppend(&what, ", except for its first ", released_, " triples");
    on_bad_(what + ")");
    released_ = 0;
    error_ = OkStatus();
  }

  // Takes a token of a bad statement, and ends the skipping if the statement ends there.
  Status Discard(const Token& token) {
    constexpr std::string_view kUnbalanced = "an unmatched brace";
    if (token.kind == TokenKind::kEnd) {
      if (in_graph_ || in_bad_graph_) return Refuse(kUnbalanced);
      EndSkipping(token.begin);
    } else if (token.Is('{')) {
      if (in_graph_ || in_bad_graph_) return Refuse(kUnbalanced);
      in_bad_graph_ = true;
    } else if (token.Is('}')) {
      if (!in_graph_ && !in_bad_graph_) return Refuse(kUnbalanced);
      in_bad_graph_ = false;
      EndSkipping(token.begin);
      if (in_graph_) return Step(token);
    } else if (in_bad_graph_) {
      return OkStatus();
    } else if (token.Is('.')) {
      // A full stop inside a malformed name, as in www.example.org, ends nothing.
      const std::string_view rest(token.end, text_.data() + text_.size());
      if (rest.empty() || rest[0] == '#' || kSpaces.find(rest[0]) != kNotFound)
        EndSkipping(token.begin);
    } else if (!in_graph_ && BeginsDirective(token)) {
      // The bad statement lacks its full stop, or this word is part of a broken string.
      EndSkipping(token.begin);
      directive_is_guessed_ = true;
    }
    return OkStatus();
  }

  // If this returns true, the reader has taken the token as the keyword of a directive.
  bool BeginsDirective(const Token& token) {
    if (token.kind != TokenKind::kAt && token.kind != TokenKind::kWord) return false;
    if (StepStatement(token).ok() && IsInDirective()) return true;
    top().state = State::kStatement;
    return false;
  }

  // `text` begins with a token that the lexer has refused. Returns how many bytes to skip, or 0 if
  // more text must come first.
  StatusOr<size_t> SkipBadToken(std::string_view text, bool final) {
    const BadToken bad = MeasureBadToken(text);
    if (bad.size == kNotFound && !final) return size_t{0};
    text = text.substr(0, bad.size);
    // A comment that is not UTF-8 spoils no statement.
    if (text.starts_with('#')) return text.size();
    if (error_.ok()) {
      QR_RETURN_IF_ERROR(BeginSkipping(
          ErrorAt(text_, lexer_.error_at(), lexer_.error_found(), lexer_.error_expected()),
          text.starts_with('@')));
    }
    if (bad.is_closed && bad.size == kNotFound) return Refuse("a long string without its end");
    if (bad.is_closed) return text.size();
    if (trig_ && text.find_first_of("{}") != kNotFound) return Refuse("a brace in a broken term");
    // A full stop at the token's end is left to the lexer, so that it ends the statement.
    const size_t last = text.find_last_not_of(kSpaces);
    return last != kNotFound && last > 0 && text[last] == '.' ? last : text.size();
  }

  const std::function<void(const std::string&)> on_bad_;
  QuadHandler receiver_;
  // The quads of the current statement, and the number of those that were handed out early.
  std::vector<Quad> held_;
  size_t held_bytes_ = 0;
  uint64_t released_ = 0;
  // The first error of the statement that is being skipped. It is OK at all other times.
  Status error_;
  // The bad statement has opened a graph, so everything up to the next '}' belongs to it.
  bool in_bad_graph_ = false;
  // The current directive began inside a bad statement, so it may be no directive at all.
  bool directive_is_guessed_ = false;
};

std::unique_ptr<Reader> NewSkippingTurtleReader(bool trig, const ReaderOptions& options,
                                                std::function<void(const std::string&)> on_bad) {
  return std::make_unique<SkippingTurtleReader>(trig, options, std::move(on_bad));
}

}  // namespace quadraft::rdf

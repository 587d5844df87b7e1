#include "core/rdf/turtle_reader.h"

#include "core/rdf/scan.h"

namespace quadraft::rdf {
namespace {

bool EqualsKeyword(std::string_view word, std::string_view upper) {
  if (word.size() != upper.size()) return false;
  for (size_t i = 0; i < word.size(); ++i) {
    if ((word[i] & ~0x20) != upper[i]) return false;
  }
  return true;
}

}  // namespace

std::string_view TurtleReader::Expected(State state, bool trig) {
  switch (state) {
    case State::kStatement:
      return trig ? "a subject, a graph, @prefix or @base" : "a subject, @prefix or @base";
    case State::kPrefixName:
      return "a prefix and its colon";
    case State::kPrefixIri:
      return "the IRI of the prefix";
    case State::kBaseIri:
      return "the base IRI";
    case State::kVersion:
      return "a version such as \"1.2\"";
    case State::kDirectiveDot:
      return "'.' after the directive";
    case State::kGraphName:
      return "an IRI or a blank node as the graph";
    case State::kGraphOpen:
      return "'{'";
    case State::kGraphOrVerb:
      return "a predicate, or '{' after the name of a graph";
    case State::kInGraph:
      return "a subject or '}'";
    case State::kVerb:
      return "a predicate";
    case State::kVerbOrEnd:
      return "a predicate or '.'";
    case State::kObject:
      return "an object";
    case State::kAfterObject:
      return "',', ';' or the end of the statement";
    case State::kAfterSemicolon:
      return "a predicate, ';' or the end of the statement";
    case State::kBracket:
      return "a predicate or ']'";
    case State::kListStart:
    case State::kListItem:
      return "an item or ')'";
    case State::kTripleSubject:
      return "an IRI or a blank node as the subject";
    case State::kTripleEnd:
      return "the end of the triple";
    case State::kTripleClose:
      return "'>>'";
    case State::kReifier:
      return "the name of the reifier";
  }
  return "";
}

StatusOr<size_t> TurtleReader::Consume(std::string_view text, bool final) {
  text_ = text;
  const char* p = text.data();
  const char* const end = p + text.size();
  Token token;
  while (true) {
    switch (lexer_.Next(&p, end, final, &token)) {
      case TurtleLexer::Result::kCut:
        return static_cast<size_t>(p - text.data());
      case TurtleLexer::Result::kBad:
        if (owed_) QR_RETURN_IF_ERROR(EmitOwed(false));
        return ErrorAt(text, lexer_.error_at(), lexer_.error_found(), lexer_.error_expected());
      case TurtleLexer::Result::kToken:
        if (static_cast<size_t>(token.end - token.begin) > kStatementBytesMax) {
          return LimitAt(text, token.begin, kTooLong);
        }
        QR_RETURN_IF_ERROR(Step(token));
        if (token.kind == TokenKind::kEnd) return text.size();
    }
  }
}

Status TurtleReader::Step(const Token& token) {
  at_ = token.begin;
  if (literal_ != Literal::kNone) {
    bool taken = false;
    QR_RETURN_IF_ERROR(StepLiteral(token, &taken));
    if (taken) return OkStatus();
  }
  if (owed_) {
    QR_RETURN_IF_ERROR(EmitOwed(token.Is('~') || token.kind == TokenKind::kOpenAnnotation));
  }
  switch (top().state) {
    case State::kStatement:
    case State::kInGraph:
      return StepStatement(token);
    case State::kPrefixName:
    case State::kPrefixIri:
    case State::kBaseIri:
    case State::kVersion:
    case State::kDirectiveDot:
      return StepDirective(token);
    case State::kGraphName:
    case State::kGraphOpen:
      return StepGraph(token);
    case State::kGraphOrVerb:
      if (token.Is('{')) {
        std::swap(graph_, top().subject);
        return StepGraph(token);
      }
      return StepVerb(token);
    case State::kBracket:
      if (token.Is(']')) return CloseBracket();
      if (top().anonymous) return Unexpected(token, "']'");
      return StepVerb(token);
    case State::kVerb:
    case State::kVerbOrEnd:
    case State::kAfterSemicolon:
      return StepVerb(token);
    case State::kAfterObject:
      return StepAfterObject(token);
    case State::kListStart:
    case State::kListItem:
      if (token.Is(')')) return CloseList();
      if (token.kind == TokenKind::kEnd) return Unexpected(token);
      QR_RETURN_IF_ERROR(AppendListNode());
      return StepTerm(token);
    case State::kObject:
    case State::kTripleSubject:
      return StepTerm(token);
    case State::kTripleEnd:
    case State::kTripleClose:
      return StepTriple(token);
    case State::kReifier:
      return StepReifier(token);
  }
  return Internal("rdf reader: no such state");
}

Status TurtleReader::StepStatement(const Token& token) {
  if (in_graph_) {
    if (!token.Is('}')) return StepTerm(token);
    return EndTriples(token);
  }
  switch (token.kind) {
    case TokenKind::kEnd:
      return OkStatus();
    case TokenKind::kAt:
      if (token.text == "prefix") return StartDirective(State::kPrefixName, true);
      if (token.text == "base") return StartDirective(State::kBaseIri, true);
      if (token.text == "version") return StartDirective(State::kVersion, true);
      return Unexpected(token);
    case TokenKind::kWord:
      if (EqualsKeyword(token.text, "PREFIX")) return StartDirective(State::kPrefixName, false);
      if (EqualsKeyword(token.text, "BASE")) return StartDirective(State::kBaseIri, false);
      if (EqualsKeyword(token.text, "VERSION")) return StartDirective(State::kVersion, false);
      if (trig_ && EqualsKeyword(token.text, "GRAPH")) {
        top().state = State::kGraphName;
        return OkStatus();
      }
      return Unexpected(token);
    default:
      if (trig_ && token.Is('{')) return StepGraph(token);
      return StepTerm(token);
  }
}

Status TurtleReader::StartDirective(State state, bool needs_dot) {
  needs_dot_ = needs_dot;
  top().state = state;
  return OkStatus();
}

Status TurtleReader::StepDirective(const Token& token) {
  Frame& frame = top();
  switch (frame.state) {
    case State::kPrefixName:
      if (token.kind != TokenKind::kPrefixedName || !token.local.empty()) return Unexpected(token);
      prefix_name_ = token.text;
      frame.state = State::kPrefixIri;
      return OkStatus();
    case State::kPrefixIri:
    case State::kBaseIri:
      if (token.kind != TokenKind::kIri) return Unexpected(token);
      QR_RETURN_IF_ERROR(SetIri(token));
      resolved_bytes_ += term_.value.size() - std::min(term_.value.size(), token.text.size());
      if (resolved_bytes_ > kStatementBytesMax) return LimitAt(text_, at_, "relative prefixes and bases that expand to more than 64 MiB");
      if (frame.state == State::kBaseIri) {
        base_ = term_.value;
      } else {
        if (prefixes_.size() >= kPrefixesMax && !prefixes_.contains(Absl(prefix_name_))) {
          return LimitAt(text_, at_, StrCat("more than ", kPrefixesMax, " prefixes"));
        }
        prefixes_[Absl(prefix_name_)] = term_.value;
        if (options_.on_prefix) options_.on_prefix(prefix_name_, term_.value);
      }
      frame.state = needs_dot_ ? State::kDirectiveDot : State::kStatement;
      return OkStatus();
    case State::kVersion:  // Any version is read, as far as the text is one. Not in long quotes.
      if (token.kind != TokenKind::kString ||
          (token.end - token.begin > 2 && token.begin[1] == token.begin[0])) {
        return Unexpected(token);
      }
      frame.state = needs_dot_ ? State::kDirectiveDot : State::kStatement;
      return OkStatus();
    default:
      if (!token.Is('.')) return Unexpected(token);
      frame.state = State::kStatement;
      return OkStatus();
  }
}

// The name after GRAPH, and the '{' of any graph.
Status TurtleReader::StepGraph(const Token& token) {
  Frame& frame = top();
  if (frame.state != State::kGraphName) {
    if (!token.Is('{')) return Unexpected(token);
    in_graph_ = true;
    frame.state = State::kInGraph;
    return OkStatus();
  }
  if (token.Is('[')) return OpenBracket();
  if (token.kind == TokenKind::kBlank) {
    SetBlank(token.text);
  } else if (IsResource(token)) {
    QR_RETURN_IF_ERROR(SetIri(token));
  } else {
    return Unexpected(token);
  }
  graph_ = term_;
  frame.state = State::kGraphOpen;
  return OkStatus();
}

Status TurtleReader::StepVerb(const Token& token) {
  Frame& frame = top();
  if (token.kind == TokenKind::kWord && token.text == "a") {
    frame.predicate.value = kRdfType;
  } else if (IsResource(token)) {
    QR_RETURN_IF_ERROR(SetIri(token));
    std::swap(frame.predicate.value, term_.value);
  } else if (frame.state == State::kVerbOrEnd) {
    return EndTriples(token);
  } else if (frame.state == State::kAfterSemicolon) {
    return token.Is(';') ? OkStatus() : EndTriples(token);
  } else {
    return Unexpected(token);
  }
  frame.predicate.kind = TermKind::kIri;
  frame.state = State::kObject;
  return OkStatus();
}

Status TurtleReader::StepAfterObject(const Token& token) {
  if (token.kind == TokenKind::kOpenAnnotation) return OpenAnnotation();
  has_reifier_ = false;
  if (token.Is('~')) {
    top().state = State::kReifier;
    return OkStatus();
  }
  if (token.Is(',')) {
    top().state = State::kObject;
    return OkStatus();
  }
  if (token.Is(';')) {
    top().state = State::kAfterSemicolon;
    return OkStatus();
  }
  return EndTriples(token);
}

// Behind the object of << or <<( , and behind the reifier of << .
Status TurtleReader::StepTriple(const Token& token) {
  Frame& frame = top();
  if (frame.part == Part::kTriple) {
    return token.kind == TokenKind::kCloseTriple ? CloseTriple() : Unexpected(token, "')>>'");
  }
  if (frame.state == State::kTripleEnd && token.Is('~')) {
    frame.state = State::kReifier;
    return OkStatus();
  }
  if (token.kind != TokenKind::kCloseReified) return Unexpected(token, "'>>'");
  if (frame.state == State::kTripleEnd) {
    SetAnonymous();
    QR_RETURN_IF_ERROR(TakeReifier());
  }
  return CloseTriple();
}

// Behind '~'.
Status TurtleReader::StepReifier(const Token& token) {
  if (IsResource(token) || token.kind == TokenKind::kBlank || token.Is('[')) return StepTerm(token);
  SetAnonymous();
  QR_RETURN_IF_ERROR(TakeReifier());
  return Step(token);  // No longer in this state.
}

// '.', ']', '|}' or '}' where the triples of a subject may end.
Status TurtleReader::EndTriples(const Token& token) {
  if (top().part == Part::kAnnotation) {
    if (token.kind != TokenKind::kCloseAnnotation) return Unexpected(token);
    frames_.pop_back();
    return OkStatus();
  }
  if (frames_.size() > 1) return token.Is(']') ? CloseBracket() : Unexpected(token);
  if (token.Is('.')) {
    top().state = in_graph_ ? State::kInGraph : State::kStatement;
    return OkStatus();
  }
  if (!in_graph_ || !token.Is('}')) return Unexpected(token);
  in_graph_ = false;
  graph_ = options_.graph;
  top().state = State::kStatement;
  return OkStatus();
}

Status TurtleReader::StepLiteral(const Token& token, bool* taken) {
  *taken = true;
  if (literal_ == Literal::kDatatype) {
    if (!IsResource(token)) return Unexpected(token, "an IRI as the datatype");
    std::string lexical = std::move(term_.value);
    QR_RETURN_IF_ERROR(SetIri(token));
    if (IsLanguageDatatype(term_.value)) return Unexpected(token, kDatatypeExpected);
    std::swap(term_.value, lexical);
    term_.kind = TermKind::kLiteral;
    if (lexical != kXsdString) term_.datatype = std::move(lexical);
  } else if (token.kind == TokenKind::kTypeMarker) {
    literal_ = Literal::kDatatype;
    return OkStatus();
  } else if (token.kind == TokenKind::kAt) {
    term_.language = token.text;
    for (char& c : term_.language) {
      if (c >= 'A' && c <= 'Z') c = static_cast<char>(c | 0x20);
    }
  } else {
    *taken = false;
  }
  literal_ = Literal::kNone;
  return TakeTerm();
}

Status TurtleReader::StepTerm(const Token& token) {
  const bool subject = top().state == State::kStatement || top().state == State::kInGraph;
  switch (token.kind) {
    case TokenKind::kIri:
    case TokenKind::kPrefixedName:
      QR_RETURN_IF_ERROR(SetIri(token));
      return TakeTerm();
    case TokenKind::kBlank:
      SetBlank(token.text);
      return TakeTerm();
    case TokenKind::kPunctuation:
      if (token.Is('[')) return OpenBracket();
      if (token.Is('(') && !top().in_triple()) return OpenList();
      return Unexpected(token);
    case TokenKind::kOpenReified:
      if (top().part != Part::kTriple) return OpenTriple(Part::kReified);
      return Unexpected(token, "a triple term (<<( ... )>>) or another term that stands for itself");
    case TokenKind::kEnd:
    case TokenKind::kAt:
    case TokenKind::kTypeMarker:
      return Unexpected(token);
    default:
      break;
  }
  if (top().state == State::kTripleSubject) return Unexpected(token);
  if (subject) return Unexpected(token, "an IRI, a blank node or a list as the subject");
  switch (token.kind) {
    case TokenKind::kOpenTriple:
      return OpenTriple(Part::kTriple);
    case TokenKind::kString:
      SetLiteral(token.text, {});
      literal_ = Literal::kAfterString;
      return OkStatus();
    case TokenKind::kInteger:
      SetLiteral(token.text, kXsdInteger);
      return TakeTerm();
    case TokenKind::kDecimal:
      SetLiteral(token.text, kXsdDecimal);
      return TakeTerm();
    case TokenKind::kDouble:
      SetLiteral(token.text, kXsdDouble);
      return TakeTerm();
    default:
      if (token.text != "true" && token.text != "false") return Unexpected(token);
      SetLiteral(token.text, kXsdBoolean);
      return TakeTerm();
  }
}

std::unique_ptr<Reader> NewTurtleReader(bool trig, const ReaderOptions& options) {
  return std::make_unique<TurtleReader>(trig, options);
}

}  // namespace quadraft::rdf

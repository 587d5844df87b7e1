// The step of a column program for an expression that depends only on the language or the datatype
// of one variable, such as LANGMATCHES(LANG(?label), "pt"). It evaluates the expression once for
// each annotation, which it takes from ids and summaries (literal_summary.h) without reading texts.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_ANNOTATION_STEP_H_
#define QUADRAFT_SPARQL_FUNCTIONS_ANNOTATION_STEP_H_

#include "sparql/functions/column_steps.h"

namespace quadraft::sparql {

// A step remembers the results for so many annotations.
inline constexpr size_t kAnnotationsMax = 512;
// This is about the memory of a full step besides its cells. Nearly all results are short.
inline constexpr size_t kAnnotationStepBytes = kAnnotationsMax * 96;

// `general` evaluates the expression for the first row of each annotation. Rows whose annotation is
// unknown or finds no room go to `fallback`, or stay unknown if that is null.
StepPtr AnnotationStep(EvaluationEnvironment* env, size_t column, RowEvaluator general,
                       StepPtr fallback);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_ANNOTATION_STEP_H_

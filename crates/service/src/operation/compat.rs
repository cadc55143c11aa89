//! The operation table in the form of release 0.2.0, kept for programs written against it.

#[doc(hidden)]
pub use banyan_wire::operations;

/// Passes [`banyan_wire::operations!`] to the macro `$then`, without the summaries and the last
/// three columns.
#[macro_export]
macro_rules! operation_table {
    ($then:ident) => {
        $crate::operation::compat::operations!($crate::operation_table, $then);
    };
    ($then:ident routed { $($service:ident { $(
        #[$doc:meta] $name:ident($request:ident) -> $response:ident
            = $handler:ident in $($module:ident)::+:
            $access:ident, $effect:ident, $route:ident, $data:ident, $($column:tt),+;
    )+ })+ } administration $administration:tt) => {
        $then! {
            routed { $($service { $(
                $name($request) -> $response
                    = $handler in $($module)::+: $access, $effect, $route, $data;
            )+ })+ }
            administration $administration
        }
    };
}

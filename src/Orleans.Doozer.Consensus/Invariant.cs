using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// Assertions that stay enabled in release builds. A violation is a bug, so the node must stop instead of voting.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Invariant
{
    /// <summary>Throws when <paramref name="condition"/> does not hold.</summary>
    /// <exception cref="InvariantViolationException">The condition is false. The host stops the node and reports the
    /// reason.</exception>
    public static void Require([DoesNotReturnIf(false)] bool condition, string reason)
    {
        if (!condition)
        {
            throw new InvariantViolationException(reason);
        }
    }

    /// <summary>Throws when <paramref name="condition"/> is false, and formats the reason only in that case.</summary>
    /// <exception cref="InvariantViolationException">The condition is false.</exception>
    public static void Require(
        [DoesNotReturnIf(false)] bool condition,
        [InterpolatedStringHandlerArgument(nameof(condition))] ref InvariantReason reason)
    {
        if (!condition)
        {
            throw new InvariantViolationException(reason.ToStringAndClear());
        }
    }
}

/// <summary>
/// The interpolated string handler of <see cref="Invariant"/>, which costs nothing while the condition holds. For compiler use
/// only.
/// </summary>
[InterpolatedStringHandler]
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct InvariantReason
{
    private DefaultInterpolatedStringHandler _text;

    /// <summary>Starts formatting if the condition is false.</summary>
    public InvariantReason(int literalLength, int formattedCount, bool condition, out bool isNeeded)
    {
        isNeeded = !condition;
        _text = isNeeded ? new(literalLength, formattedCount, CultureInfo.InvariantCulture) : default;
    }

    /// <summary>Adds text.</summary>
    public void AppendLiteral(string value) => _text.AppendLiteral(value);

    /// <summary>Adds a value.</summary>
    public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

    internal string ToStringAndClear() => _text.ToStringAndClear();
}

/// <summary>A safety invariant was violated. The host discards the step that violated it and stops the node.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InvariantViolationException(string reason) : Exception(reason);

/// <summary>
/// The node acknowledged votes that its disk lacks, so it was started with an old copy of its data. Other nodes rely on the
/// missing votes, so it must never vote again with this id.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ForgottenVotesException(string reason) : Exception(reason);

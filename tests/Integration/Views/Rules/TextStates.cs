using System.Text;

namespace Orleans.Doozer.Views.Tests;

/// <summary>States that are plain text. One text cannot be deserialized, and another makes the view's function throw.</summary>
internal sealed class TextStates : IViewStates
{
    public const string Damaged = "damaged";
    public const string Unexpected = "unexpected";

    public static string Accept(object? state) => state is Unexpected ? throw new ArgumentException(Unexpected) : (string)state!;

    public (object? State, Task MembersChecked) Deserialize(ReadOnlyMemory<byte> plain, CancellationToken cancellationToken)
    {
        var value = Encoding.UTF8.GetString(plain.Span);
        return value == Damaged ? throw new FormatException(Damaged) : (value, Task.CompletedTask);
    }

    public string DescribeRepair(DoozerEntry file, ReadOnlySpan<byte> plain) => "Repair it";
}

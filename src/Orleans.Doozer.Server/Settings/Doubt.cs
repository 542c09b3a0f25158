namespace Orleans.Doozer.Server;

/// <summary>A setting that probably lacks its intended effect.</summary>
/// <param name="Text">The problem and its remedy.</param>
/// <param name="IsFatal">Whether it fails every start. Otherwise, it only keeps the node from creating a cluster.</param>
internal sealed record Doubt(string Text, bool IsFatal = false)
{
    public string Sentence => Text.EndsWith('?') ? Text : $"{Text}.";
}
